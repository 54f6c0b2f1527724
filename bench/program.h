/* program.h - what the programs of bench/ share. A failure ends the program with a message. */
#ifndef LBSTATE_BENCH_PROGRAM_H
#define LBSTATE_BENCH_PROGRAM_H

#include <netinet/in.h>
#include <stdint.h>

/* Exits with 2 unless TEXT is a number of MIN to MAX. */
uint64_t program_read_number(const char *text, uint64_t min, uint64_t max);

/* Prints WHAT and errno, and exits with 1. */
void program_fail(const char *what) __attribute__((noreturn));

/* Returns a blocking connection to SERVER: the path of a socket, or an IPv4 address with a port. */
int program_connect(const char *server);

/* Returns a non-blocking socket that has begun to connect. The kernel chooses the port of SOURCE,
 * and also its address if that is INADDR_ANY. */
int program_begin_connection(const struct sockaddr_in *source, const struct sockaddr_in *server);

/* Returns a socket that listens on all IPv4 addresses. Several processes may share the port. */
int program_listen(uint16_t port);

/* Waits for a connection, and returns it. */
int program_accept(int listener);

#endif

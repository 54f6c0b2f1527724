/* forwarding_fixture.h - the forwarding module on a LAN of network namespaces, with real sockets.
 *
 * The process itself is the node. Hosts are named by a number, which is the last byte of their
 * address in 192.0.2.0/24 and 2001:db8::/64. */
#ifndef LBSTATE_TEST_UNIT_FORWARDING_FIXTURE_H
#define LBSTATE_TEST_UNIT_FORWARDING_FIXTURE_H

#include "traffic/dataplane/forwarding/forwarding.h"

enum host { NODE, CLIENTS, SERVERS, HOST_MAX };

enum {
    NODE_ADDRESS = 1,
    SERVER_A = 11, /* To 13. All are in one namespace. */
    SERVER_B,
    SERVER_C,
    LISTEN_ADDRESS = 80, /* The other hosts send this and the next one to the node. */
    FIRST_CLIENT = 100,
    N_CLIENTS = 32,
    ROUTED_CLIENT = 131, /* The servers reach it through the node. */
    SERVER_PORT = 8080,  /* The servers listen on TCP and UDP, here and at the next port. */
};

struct fixture {
    uv_loop_t loop;
    struct forwarding *forwarding;
    int family; /* Of all addresses that the functions below make. */

    /* What the callbacks have told. */
    uint64_t committed;
    unsigned n_adopted;
    unsigned n_drained;
    size_t drained_backend;
    int64_t drained_tag;
    struct ip refused;
    char refusal[ERROR_MESSAGE_SIZE];
};

extern struct fixture fixture;

/* A TCP connection, or a UDP socket after an exchange. */
struct connection {
    int client;
    int server; /* -1 for UDP. */
    int error;  /* An errno value; then the rest is unset. */
    int target; /* The number of the server. */
    int port;   /* The server's port. */
    int source; /* The number of the address that the server has seen. */
};

/* False: this process may not make namespaces. */
bool lan_start(void);

/* Runs a shell command on HOST, and returns whether it has succeeded. */
bool lan_run(enum host host, const char *command);

struct ip lan_address(int number);

/* Returns a socket on HOST, bound to the address NUMBER (0: any) and PORT. */
int lan_socket(enum host host, int type, int protocol, int number, int port);

/* Returns 0 or an errno value. */
int lan_connect_socket(int fd, int number, int port);

/* Connects from the address FROM (0: any) on HOST to the listen address. */
struct connection lan_connect(enum host host, int from, int port);

/* Sends a datagram through the connected socket FD, and its answer back. */
struct connection lan_exchange(int fd);

/* Sends a byte from one socket to the other. Returns 0, or the errno value that FROM gets. */
int lan_send(int from, int to);

/* Waits for a byte. Returns 0 or an errno value. */
int lan_receive(int fd);

void lan_close(struct connection connection);

int fixture_set_up(void **state);
int fixture_tear_down(void **state);
void fixture_restart(void);

/* Runs the loop for one event. Fails the test if that has gone on for a minute. */
void fixture_step(void);

/* Commits, and waits for the kernel. */
void fixture_commit(void);

/* Sets and holds SERVICE with the tag 1, and commits. */
void fixture_serve(const struct plan *plan);

/* Waits until the flows of all earlier commits have been swept. */
void fixture_await_sweep(void);

#endif

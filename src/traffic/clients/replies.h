/* replies.h - reads the kernel's sets of real clients' unfinished connection attempts.
 *
 * A TCP client is *known* at a port for an hour after it has finished a handshake there. Each
 * further attempt renews that hour. UDP needs no answer, so a UDP client is known only after four
 * answered flows in a row, and for five minutes after the last one. The rules record about one
 * attempt a second of each known client, so reading is cheap while all is well. Scans and forged
 * sources finish nothing, and never become known.
 *
 * The attempt of an unknown TCP client is recorded once it repeats its SYN, if the port serves no
 * client, or no routed one and this client is routed. With NAT, a SYN-ACK must have left, too. */
#ifndef LBSTATE_TRAFFIC_REPLIES_H
#define LBSTATE_TRAFFIC_REPLIES_H

#include "base/error.h"
#include "rules/ip.h"

struct mnl_socket;

/* An unfinished attempt stays in the kernel's sets for this long. */
#define REPLIES_MEMORY_MS 3000

/* A UDP client stays known for this long after its last answer. */
#define REPLIES_UDP_MEMORY_MS 300000

enum attempt_stage {
    ATTEMPT_ARRIVED,   /* No reply has left this node. */
    ATTEMPT_REPLIED,   /* A SYN-ACK has left, but the client has sent neither ACK nor reset. */
    ATTEMPT_PASSED_ON, /* Direct return: a backend has got the SYN; no ACK or reset has followed. */
};

struct open_attempt {
    struct ip address;
    uint8_t protocol;
    uint16_t port;
    struct ip client;
    uint16_t client_port;
    enum attempt_stage stage;
    uint32_t age_ms;
};

struct known_udp_client {
    struct ip address;
    uint16_t port;
    struct ip client;
    uint32_t left_ms;
};

/* Calls VISIT for each open attempt in the tables inet and netdev; a table may be missing. There
 * are at most a few thousand, so this may run on the loop. Returns errors of nfnetlink.h. */
MUST_CHECK int replies_read(struct mnl_socket *socket,
                            void (*visit)(void *data, const struct open_attempt *attempt),
                            void *data, struct error *error);

/* As replies_read(), for unanswered UDP flows whose client got an answer in the last 5 minutes. */
MUST_CHECK int replies_read_questions(struct mnl_socket *socket,
                                      void (*visit)(void *data, const struct open_attempt *attempt),
                                      void *data, struct error *error);

/* As replies_read(), for the clients, known or not, of UDP ports that have sent no answer for
 * SERVED_MEMORY_MS. Each client gives one attempt, whose CLIENT_PORT isn't set. */
MUST_CHECK int replies_read_silent_ports(struct mnl_socket *socket,
                                         void (*visit)(void *data,
                                                       const struct open_attempt *attempt),
                                         void *data, struct error *error);

/* Calls VISIT for each known UDP client, up to 16,384 a family. Returns errors of nfnetlink.h. */
MUST_CHECK int replies_read_udp_clients(struct mnl_socket *socket,
                                        void (*visit)(void *data,
                                                      const struct known_udp_client *known),
                                        void *data, struct error *error);

#endif

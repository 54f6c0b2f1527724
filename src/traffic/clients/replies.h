/* replies.h - the new connections of real clients that haven't been completed.
 *
 * A TCP client is *known* at a port for an hour after it has finished a handshake there. Each further attempt
 * renews that. UDP needs no answer, so its client is known only after four answered flows in a row, and for five
 * minutes after the last one. Scans and forged sources finish nothing, so the rules don't follow them. Of a
 * known client they follow about one connection a second. So a reading costs little while all is well.
 *
 * Any other TCP client is followed once it repeats its SYN, while the port serves nobody with the same way back.
 * Except under direct return, a SYN-ACK must have left for it. */
#ifndef LBSTATE_TRAFFIC_REPLIES_H
#define LBSTATE_TRAFFIC_REPLIES_H

#include "base/error.h"
#include "rules/ip.h"

struct mnl_socket;

/* For so long an attempt that isn't completed can be read. */
#define REPLIES_MEMORY_MS 3000

/* For so long after its last answer a UDP client is known. */
#define REPLIES_UDP_MEMORY_MS 300000

enum attempt_stage {
    ATTEMPT_ARRIVED,   /* No reply has left this node. */
    ATTEMPT_REPLIED,   /* A SYN-ACK has, and the client has neither acknowledged nor reset it. */
    ATTEMPT_PASSED_ON, /* Direct return: the SYN has gone to a backend, and the same holds. */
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

/* Calls VISIT for each open attempt of both tables; a table may be missing. There are at most a few
 * thousand, so this may run on the loop. It has the errors of nfnetlink.h. */
MUST_CHECK int replies_read(struct mnl_socket *socket,
                            void (*visit)(void *data, const struct open_attempt *attempt),
                            void *data, struct error *error);

/* The same for the unanswered UDP flows of all clients that have had any answer within five minutes. */
MUST_CHECK int replies_read_questions(struct mnl_socket *socket,
                                      void (*visit)(void *data, const struct open_attempt *attempt),
                                      void *data, struct error *error);

/* The same for one flow of each UDP client whose port has sent no answer for SERVED_MEMORY_MS. Such a client
 * may be unknown here. The attempts have no client port. */
MUST_CHECK int replies_read_silent_ports(struct mnl_socket *socket,
                                         void (*visit)(void *data,
                                                       const struct open_attempt *attempt),
                                         void *data, struct error *error);

/* Calls VISIT for each known client of UDP, of which each family has up to 16,384. Errors as above. */
MUST_CHECK int replies_read_udp_clients(struct mnl_socket *socket,
                                        void (*visit)(void *data,
                                                      const struct known_udp_client *known),
                                        void *data, struct error *error);

#endif

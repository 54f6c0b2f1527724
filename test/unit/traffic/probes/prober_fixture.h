/* prober_fixture.h - a prober on the machine NODE, against the real kernel. The machine PEER has
 * PEERS and all of 198.19.0.0/16, and drops what is sent to 198.20.0.0/16. */
#ifndef LBSTATE_TEST_UNIT_PROBER_FIXTURE_H
#define LBSTATE_TEST_UNIT_PROBER_FIXTURE_H

#include "test/unit/traffic/wire_fixture.h"
#include "traffic/probes/prober.h"

#define PORT_HTTP   80
#define PORT_MUTE   81 /* It accepts nothing, and reads no datagram. */
#define PORT_CLOSED 82
#define PORT_ECHO   7
#define CHECKS_MAX  31000
#define NEVER_MS    (10 * WIRE_PATIENCE_MS)

#define SETTINGS(INTERVAL_MS, TIMEOUT_MS, N_SUCCESSES, ...)                                        \
    {                                                                                              \
        .interval_ms = (INTERVAL_MS), .timeout_ms = (TIMEOUT_MS), .n_successes = (N_SUCCESSES),    \
        .n_failures = __VA_ARGS__                                                                  \
    }
#define PATH(TEXT) .texts[CHECK_HTTP_PATH] = (TEXT)
#define TARGET(ADDRESS, PROTOCOL, PORT)                                                            \
    {                                                                                              \
        .address = (ADDRESS), .protocol = (PROTOCOL), .first = (PORT), .last = (PORT)              \
    }
#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

struct check {
    struct probe_subscriber subscriber;
    enum check_status status;
    char reason[PROBE_REASON_SIZE];
    unsigned n_changes;
    unsigned n_slow_outcomes;
    void (*observe)(struct probe_subscriber *subscriber, const char *reason); /* May be NULL. */
};

extern const struct check_settings fast;
extern const struct check_settings once;
extern const char *const peers[2];

extern struct machine node;
extern struct machine peer;
extern struct prober *prober;
extern struct check checks[CHECKS_MAX];
extern size_t n_checks;
extern size_t n_by_status[CHECK_OFFLINE + 1]; /* Changes to each. */

extern const char *response; /* Of PORT_HTTP. NULL: the server only closes. */
/* If not NULL, it replaces RESPONSE after the next request from a listen address. */
extern const char *response_after_source;
extern char request[4096];
extern unsigned n_requests;
extern int mute_fds[2]; /* TCP and UDP. */

int set_up(void **state);
int tear_down(void **state);

/* The callback of a subscriber whose data is its check. */
void on_change(struct probe_subscriber *subscriber, const char *reason);

struct check *add_known(struct ip address, uint8_t protocol, unsigned port,
                        const struct check_settings *settings, enum check_status status);
struct check *add(const char *address, uint8_t protocol, unsigned port,
                  const struct check_settings *settings);
void remove_all(void);

/* Waits for the first status. REASON is "" for online. */
void expect(const struct check *check, const char *reason);

/* Returns a socket of the peer, which the caller closes. */
int open_port(int type, uint16_t port);

/* The peer answers the connections of FD with RESPONSE. tear_down() closes FD. */
void serve_response(int fd);

#endif

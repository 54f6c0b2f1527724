/* event_fixture.h - the members of api_cluster.h, each with a feed of events and a listener.
 * Functions that wait run the loop. */
#ifndef LBSTATE_TEST_LIB_EVENT_FIXTURE_H
#define LBSTATE_TEST_LIB_EVENT_FIXTURE_H

#include "test/lib/api_cluster.h"
#include "test/lib/fake_cluster.h"

#define HEARD_MAX (STORED_EVENTS_MAX + 16)

/* A listener on one member, without a WebSocket. */
struct ear {
    struct events_subscriber listener;
    struct event_follower relay;
    struct event_follower_waiter waiter;
    unsigned n_listeners;
    bool answered;
    bool closed;
    unsigned n_heard;
    char *heard[HEARD_MAX];
    unsigned n_missed;
    char missed[128];
};

struct event_fixture {
    struct api_cluster *cluster;
    struct cluster clusters[CLUSTER_SIZE + 1];
    struct ear ears[CLUSTER_SIZE + 1];
    bool stopped[CLUSTER_SIZE + 1];
    struct http_server *old_server; /* Of a version that knows nothing of events of others. */
    bool old_server_stopped;
};

void begin_to_listen(struct event_fixture *f, uint64_t id, unsigned timeout_ms);
void end_waiting(struct event_fixture *f, uint64_t id);
void listen_on(struct event_fixture *f, uint64_t id);
void await_heard(struct event_fixture *f, uint64_t id, unsigned n);
void await_missed(struct event_fixture *f, uint64_t id, const char *reason);
/* The event number I of member ID is of PATH, by USER at LOCATION. */
void expect_event(struct event_fixture *f, uint64_t id, unsigned i, const char *path,
                  const char *user, const char *location);
void create_project(struct event_fixture *f, uint64_t id, const char *name);
int event_fixture_set_up(void **state);
int event_fixture_tear_down(void **state);
void set_flag(void *data);
void await_flag(struct event_fixture *f, const bool *flag);
const char *own_user(void);

#define member_test(TEST)                                                                          \
    cmocka_unit_test_setup_teardown(TEST, event_fixture_set_up, event_fixture_tear_down)

#endif

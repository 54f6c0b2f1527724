/* event_fixture.h - the members of api_cluster.h, each with a client of /1.0/events. Member 3 is a
 * spare. Functions that wait run the loop. */
#ifndef LBSTATE_TEST_LIB_EVENT_FIXTURE_H
#define LBSTATE_TEST_LIB_EVENT_FIXTURE_H

#include "test/lib/api_cluster.h"
#include "test/lib/fake_cluster.h"

#define HEARD_MAX 16

/* A WebSocket client on the test's loop. */
struct ear {
    int fd; /* 0: not connected. */
    uv_poll_t poll;
    struct buffer input;
    unsigned status; /* Of the handshake; 0: no response yet. */
    unsigned n_heard;
    char *heard[HEARD_MAX]; /* The first events. */
    unsigned close_code;
    char reason[128];
};

struct event_fixture {
    struct api_cluster *cluster;
    struct cluster clusters[CLUSTER_SIZE + 1];
    struct ear ears[CLUSTER_SIZE + 1];
};

void set_reading(struct ear *ear, bool reads);
void connect_to(struct event_fixture *f, uint64_t id, const char *query, unsigned timeout_ms);

/* Runs the loop until *VALUE is at least WANTED, and expects it to be equal. */
void await_value(struct event_fixture *f, const unsigned *value, unsigned wanted);

void listen_for(struct event_fixture *f, uint64_t id, const char *query, unsigned status);
void listen_on(struct event_fixture *f, uint64_t id);
void listen_on_all(struct event_fixture *f);
void await_heard(struct event_fixture *f, uint64_t id, unsigned n);
void await_close(struct event_fixture *f, uint64_t id, unsigned code, const char *reason);

/* The event number I of member ID is of PATH, by USER at LOCATION. */
void expect_event(struct event_fixture *f, uint64_t id, unsigned i, const char *path,
                  const char *user, const char *location);

void create_project(struct event_fixture *f, uint64_t id, const char *name);
const char *own_user(void);
uint64_t published(struct event_fixture *f, uint64_t id);
int event_fixture_set_up(void **state);
void increment(void *data);
int event_fixture_tear_down(void **state);

#endif

/* The decisions of lbtrafficd without memory: the n-th allocation fails in a child process, for
 * every n until all goes through. */
#include "base/log.h"
#include "base/xalloc.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/traffic_watch.h"
#include "traffic/control/update/controller.h"

#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#define FLOATING "192.0.2.81"

enum end { END_WITHOUT_FAILURE = 10, END_COMPLETE, END_INCOMPLETE, END_PARTED, END_NOT_PARTED };

static long n_left = -1; /* Below 0 no allocation fails. */
static uint64_t now_us = 1;

uint64_t __wrap_clock_monotonic_us(void);
void *__real_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
char *__real_strdup(const char *text);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t count, size_t size);
char *__wrap_strdup(const char *text);

uint64_t __wrap_clock_monotonic_us(void)
{
    return now_us;
}

static bool fails_now(void)
{
    return n_left >= 0 && n_left-- == 0;
}

void *__wrap_malloc(size_t size)
{
    return fails_now() ? NULL : __real_malloc(size);
}

void *__wrap_calloc(size_t count, size_t size)
{
    return fails_now() ? NULL : __real_calloc(count, size);
}

char *__wrap_strdup(const char *text)
{
    return fails_now() ? NULL : __real_strdup(text);
}

/* The floating address must stay for the restart, but only for a short time. */
static void part(void *data)
{
    const unsigned *vouched_lifetime_s = data;

    controller_part(&vips);
    _exit(world.floating.interface != 0 && world.vouch_s == 0 &&
                  world.lifetime_s < *vouched_lifetime_s
              ? END_PARTED
              : END_NOT_PARTED);
}

static _Noreturn void take_event(const struct lbstate_watch_event *event, long n)
{
    const struct ip address = world_ip(VIP);
    unsigned vouched_lifetime_s = world.lifetime_s;
    struct error error;

    xalloc_set_end(part, &vouched_lifetime_s);
    n_left = n;
    catalog_apply(&vips.catalog, event);
    if (controller_settle(&vips, &error) != ERROR_NONE || vips.routes.n_working != 2 ||
        vips.table.n_entries != 3 || vips_find(&vips, &address)->health == NULL) {
        _exit(END_INCOMPLETE);
    }
    _exit(n_left >= 0 ? END_WITHOUT_FAILURE : END_COMPLETE);
}

static int end_of(const struct lbstate_watch_event *event, long n)
{
    pid_t pid;
    int status;

    fflush(NULL);
    pid = fork();
    if (pid == 0) {
        take_event(event, n);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

/* Otherwise the node would go on, and silently not serve an address or a route. */
static void each_failure_ends_the_daemon(void **state)
{
    struct lbstate_watch_event event;
    unsigned n_parted = 0;
    long n = 0;

    (void)state;
    world.can_mute = true;
    controller_set_member(&vips, 1);
    network("lan", "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','parent':'eth0'}");
    line("address", "lan", FLOATING, "'config':{}");
    line("holder", "lan", FLOATING, MINE);
    deliver(NULL);
    finish_commit(NULL, NULL);
    now_us += 1000000;
    expect(NULL);
    assert_true(world.floating.interface != 0 && world.vouch_s > 0);

    network("other", "'type':'lan','config':{'ipv4.routes':'192.0.2.128/28'}");
    put("load-balancer", "'backends':[{'name':'a','target_address':'192.0.2.21'}],'ports':[{"
                         "'protocol':'tcp','listen_port':'80','target_backend':['a']}]");
    put("holder", MINE);
    line("address", "other", "192.0.2.129", "'config':{}");
    mark("progress");
    event = next_event();
    for (int end = end_of(&event, n); end != END_WITHOUT_FAILURE; end = end_of(&event, ++n)) {
        if (end != END_COMPLETE) { /* A hash table needn't grow. */
            assert_int_equal(end, END_PARTED);
            n_parted++;
        }
    }
    assert_true(n_parted > 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_failure_ends_the_daemon, set_up, tear_down),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}

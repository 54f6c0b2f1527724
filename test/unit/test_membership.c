/* The daemon's reaction to a recovery that gives this member up. The cluster is a stand-in. */
#include "daemon/daemon_internal.h"
#include "test/lib/cmocka_all.h"

#include <stdlib.h>

static const char *suspension;

void __wrap_cluster_suspend(struct cluster *cluster, const char *reason);
void __wrap_cluster_suspend(struct cluster *cluster, const char *reason)
{
    (void)cluster;
    suspension = reason;
}

const struct directory *__wrap_cluster_directory(const struct cluster *cluster);
const struct directory *__wrap_cluster_directory(const struct cluster *cluster)
{
    static const struct directory empty;

    (void)cluster;
    return &empty;
}

void __wrap_directory_free(const struct directory *directory);
void __wrap_directory_free(const struct directory *directory)
{
    (void)directory;
}

void daemon_stop_serving(struct daemon *d)
{
    (void)d;
    fail();
}

void degraded_tick(struct daemon *d)
{
    (void)d;
}

void copy_host_tick(struct daemon *daemon)
{
    (void)daemon;
}

void daemon_restart(struct daemon *d)
{
    (void)d;
    fail();
}

/* The ticks go on while a stopping leader hands leadership over. */
static void member_stays_suspended_during_its_handover(void **state)
{
    const struct notice_checker_options options = {0};
    struct daemon d = {.stopping = true, .notices = notice_checker_new(&options)};

    (void)state;
    assert_non_null(d.notices);
    membership_on_given_up(&d, 2);
    notice_checker_tick(d.notices);
    free(d.notices);
    assert_non_null(suspension);
    assert_string_equal(suspension, "This member was removed from its cluster");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(member_stays_suspended_during_its_handover),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Names of users, with a directory service that can hang. */
#include "api/user.h"
#include "test/lib/api_cluster.h"
#include "test/lib/cmocka_all.h"

#include <pthread.h>
#include <pwd.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int __real_getpwuid_r(uid_t uid, struct passwd *entry, char *memory, size_t size,
                      struct passwd **ret_found);
int __wrap_getpwuid_r(uid_t uid, struct passwd *entry, char *memory, size_t size,
                      struct passwd **ret_found);

/* Lookups hang while the test holds it. */
static pthread_mutex_t service = PTHREAD_MUTEX_INITIALIZER;
static atomic_uint n_waiting;

int __wrap_getpwuid_r(uid_t uid, struct passwd *entry, char *memory, size_t size,
                      struct passwd **ret_found)
{
    assert_int_not_equal(gettid(), getpid()); /* The main thread runs the loop. */
    atomic_fetch_add(&n_waiting, 1);
    pthread_mutex_lock(&service);
    pthread_mutex_unlock(&service);
    atomic_fetch_sub(&n_waiting, 1);
    return __real_getpwuid_r(uid, entry, memory, size, ret_found);
}

static void await_name(uid_t uid, const char *wanted)
{
    char name[USER_NAME_SIZE] = "";

    for (unsigned i = 0; i < 120000 && (user_is_pending(uid) || strcmp(name, wanted) != 0); i++) {
        usleep(1000);
        user_name(uid, name);
    }
    assert_string_equal(name, wanted);
}

static void requests_are_served_while_a_lookup_hangs(void **state)
{
    struct api_cluster *cluster = *state;
    struct client_call call;
    char number[64];

    pthread_mutex_lock(&service);
    api_cluster_call(cluster, 2, "POST", "/1.0/projects", "{\"name\":\"p1\"}", 201);
    client_call_init(&call, cluster, 1, "GET", "/1.0", NULL);
    client_call_perform(&call, 200);
    pthread_mutex_unlock(&service);
    snprintf(number, sizeof number, "\"auth_user_name\":\"uid=%u\"", (unsigned)getuid());
    client_call_assert_contains(&call, number);
    client_call_close(&call);
}

static void users_are_named(void **state)
{
    (void)state;
    await_name(0, "root");
    await_name(4000000000, "uid=4000000000");
    await_name(4000000001, "uid=4000000001");
}

static void hanging_lookups_are_limited(void **state)
{
    char name[USER_NAME_SIZE];

    (void)state;
    pthread_mutex_lock(&service);
    for (uid_t uid = 4100000000; atomic_load(&n_waiting) < USER_CACHE_MAX; uid++) {
        user_name(uid, name);
        usleep(100);
    }
    assert_false(user_is_pending(0));
    user_name(0, name);
    assert_string_equal(name, "uid=0");
    assert_int_equal(atomic_load(&n_waiting), USER_CACHE_MAX);
    pthread_mutex_unlock(&service);
    await_name(0, "root");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(requests_are_served_while_a_lookup_hangs,
                                        api_cluster_set_up, api_cluster_tear_down),
        cmocka_unit_test(users_are_named),
        cmocka_unit_test(hanging_lookups_are_limited),
    };

    return cmocka_run_group_tests_name("api_user", tests, NULL, NULL);
}

/* The store when the disk is full: writes fail with a clear error and change
 * nothing, reads go on, and all is well once there is space again. Needs the
 * right to mount a small file system; is skipped without it. */
#include "base/clock.h"
#include "store/store.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/engine.h"
#include "test/lib/store_fixture.h"
#include "test/lib/temp_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

/* The engine keeps some segments of 8 MiB at hand. */
#define DISK_OPTIONS "size=64m,mode=0700"

/* Ends the test of a node that never heals. */
#define HEAL_US (60 * UINT64_C(1000000))

/* What `make check` takes for "skipped". */
#define EXIT_SKIPPED 77

static void fill_disk(const char *path)
{
    static char block[1 << 16];
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    assert_true(fd >= 0);
    while (write(fd, block, sizeof block) > 0) {
    }
    assert_int_equal(errno, ENOSPC);
    close(fd);
}

static enum error_code insert(struct store_fixture *f, const char *key, const char *value)
{
    struct task task;
    enum error_code code;

    task_init(&task, f, STORE_WRITE, task_insert);
    task.key = key;
    task.value = value;
    task_submit(&task, 20000);
    task_await(&task);
    code = task.request.error.code;
    if (code != ERROR_NONE) {
        assert_int_equal(task.n_runs, 1);
        assert_non_null(strstr(task.request.error.message, "is full"));
    }
    task_close(&task);
    return code;
}

static void full_disk_stops_writes_and_heals(void **state)
{
    struct store_fixture *f = *state;
    char *value = malloc(200001);
    char path[600];
    char key[32];
    enum error_code code = ERROR_NONE;
    int64_t n_done = 0;

    assert_non_null(value);
    memset(value, 'x', 200000);
    value[200000] = '\0';
    store_fixture_open(f);
    snprintf(path, sizeof path, "%s/fill", f->dir);
    fill_disk(path);
    while (code == ERROR_NONE) {
        snprintf(key, sizeof key, "key-%lld", (long long)n_done);
        code = insert(f, key, value);
        n_done += code == ERROR_NONE;
    }
    assert_int_equal(code, ERROR_NO_SPACE);
    assert_int_equal(insert(f, "another", value), ERROR_NO_SPACE);
    assert_int_equal(store_fixture_integer(f, "SELECT COUNT(*) FROM config"), n_done);
    assert_int_equal(store_fixture_integer(f, "SELECT revision FROM store_revision"), n_done);
    assert_int_equal(unlink(path), 0);
    while ((code = insert(f, "healed", "x")) == ERROR_NO_SPACE) {
        /* The engine notices when it makes its next segment. */
    }
    assert_int_equal(code, ERROR_NONE);
    assert_int_equal(insert(f, "another", value), ERROR_NONE);
    /* A commit that is lost now isn't taken for one more of the full disk. */
    proxy_set_fault(f->proxy, PROXY_CUT_BEFORE, STORE_COMMIT, 0);
    assert_int_equal(insert(f, "lost", "x"), ERROR_NONE);
    assert_true(proxy_fault_happened(f->proxy));
    assert_int_equal(store_fixture_integer(f, "SELECT COUNT(*) FROM config"), n_done + 3);
    assert_int_equal(store_fixture_integer(f, "SELECT revision FROM store_revision"), n_done + 3);
    free(value);
}

/* The disk has room for the node's small files, but not for a segment. */
static void node_that_starts_on_a_full_disk_heals(void **state)
{
    struct store_fixture *f = *state;
    uint64_t give_up_us;
    enum error_code code;
    struct error error;
    struct stat status;
    char path[600];

    store_fixture_open(f);
    assert_int_equal(insert(f, "before", "x"), ERROR_NONE);
    store_fixture_close(f, 0);
    proxy_stop(f->proxy);
    node_stop(f->node, ENGINE_STOP_MS);
    snprintf(path, sizeof path, "%s/fill", f->dir);
    fill_disk(path);
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(truncate(path, status.st_size - (1 << 20)), 0);
    assert_int_equal(node_start(&(struct node_options){.state_dir = f->dir}, &f->node, &error),
                     ERROR_NONE);
    f->proxy = proxy_start(node_address(f->node));

    assert_int_equal(unlink(path), 0);
    store_fixture_open(f);
    give_up_us = clock_monotonic_us() + HEAL_US;
    do {
        code = insert(f, "healed", "x");
    } while (code == ERROR_NO_SPACE && clock_monotonic_us() < give_up_us);
    assert_int_equal(code, ERROR_NONE);
    assert_int_equal(store_fixture_integer(f, "SELECT COUNT(*) FROM config"), 2);
}

/* Puts this process's temporary files on a small disk that no other process sees. FOLDER must be
 * empty: the disk would hide its files, and a sanitizer reads this program's file for its reports. */
static int mount_small_disk(const char *folder)
{
    if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("lbstate-test", folder, "tmpfs", 0, DISK_OPTIONS) != 0) {
        return -1;
    }
    return setenv("TMPDIR", folder, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(full_disk_stops_writes_and_heals, store_fixture_set_up,
                                        store_fixture_tear_down),
        cmocka_unit_test_setup_teardown(node_that_starts_on_a_full_disk_heals, store_fixture_set_up,
                                        store_fixture_tear_down),
    };
    char *folder = temp_dir_new();
    int status = EXIT_SKIPPED;

    if (mount_small_disk(folder) == 0) {
        status = cmocka_run_group_tests_name("store_full", tests, NULL, NULL);
        umount2(folder, MNT_DETACH);
    } else {
        perror("skipped: can't mount a small disk");
    }
    temp_dir_remove(folder);
    return status;
}

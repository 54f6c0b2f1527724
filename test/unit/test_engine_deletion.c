/* The engine's deleted files are freed piece by piece, unless somebody else still has them. */
#include "engine/raft_types.h"
#include "engine/state.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/temp_dir.h"

#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MIB ((off_t)1024 * 1024)

static char *dir;
static char path[PATH_MAX];

/* The test ends each pause of the thread. */
static sem_t paused;
static sem_t resumed;

void __wrap_uv_sleep(unsigned ms);
void __wrap_uv_sleep(unsigned ms)
{
    (void)ms;
    sem_post(&paused);
    sem_wait(&resumed);
}

static void await_pause(void)
{
    const struct timespec give_up = {.tv_sec = time(NULL) + 120};

    assert_int_equal(sem_timedwait(&paused, &give_up), 0);
}

static int create_file(off_t size)
{
    int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    assert_int_equal(ftruncate(fd, size), 0);
    return fd;
}

static void delete_file(void)
{
    assert_int_equal(__wrap_UvOsUnlink(path), 0);
    assert_int_equal(access(path, F_OK), -1);
}

/* Returns the bytes of the test's files that this process has open. */
static off_t open_size(void)
{
    off_t size = 0;
    glob_t fds;

    assert_int_equal(glob("/proc/self/fd/*", 0, NULL, &fds), 0);
    for (size_t i = 0; i < fds.gl_pathc; i++) {
        char target[PATH_MAX] = "";
        struct stat status;

        if (readlink(fds.gl_pathv[i], target, sizeof target - 1) > 0 &&
            strstr(target, "/old-snapshot") != NULL) {
            assert_int_equal(stat(fds.gl_pathv[i], &status), 0);
            size += status.st_size;
        }
    }
    globfree(&fds);
    return size;
}

static void large_file_is_freed_in_pieces(void **state)
{
    (void)state;
    close(create_file(3 * MIB));
    delete_file();
    for (off_t left = 2 * MIB; left >= 0; left -= MIB) {
        await_pause();
        assert_int_equal(open_size(), left);
        sem_post(&resumed);
    }
    assert_int_equal(__wrap_UvOsUnlink(path), UV_ENOENT);
}

static void waiting_files_have_a_limit(void **state)
{
    (void)state;
    close(create_file(100 * MIB));
    delete_file();
    await_pause();
    for (int i = 0; i < DELETED_FILES_MAX + 1; i++) {
        close(create_file(2 * MIB));
        delete_file();
    }
    assert_int_equal(open_size(), DELETED_FILES_MAX * 2 * MIB);
    engine_finish_deletions();
    assert_int_equal(open_size(), 0);
    sem_post(&resumed);
}

static void backups_keep_their_content(void **state)
{
    char backup[PATH_MAX];
    int reader = create_file(3 * MIB);

    (void)state;
    delete_file();
    assert_int_equal(open_size(), 3 * MIB);
    close(reader);

    snprintf(backup, sizeof backup, "%s/backup", dir);
    close(create_file(3 * MIB));
    assert_int_equal(link(path, backup), 0);
    delete_file();
    assert_int_equal(open_size(), 0);
}

static int set_up(void **state)
{
    (void)state;
    dir = temp_dir_new();
    snprintf(path, sizeof path, "%s/old-snapshot", dir);
    return sem_init(&paused, 0, 0) | sem_init(&resumed, 0, 0);
}

static int tear_down(void **state)
{
    (void)state;
    temp_dir_remove(dir);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(large_file_is_freed_in_pieces),
        cmocka_unit_test(waiting_files_have_a_limit),
        cmocka_unit_test(backups_keep_their_content),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}

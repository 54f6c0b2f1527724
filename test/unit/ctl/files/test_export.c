/* lbctl export. */
#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"
#include "test/lib/fake_incus.h"
#include "test/lib/temp_dir.h"

#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static void stop(struct fake_incus *incus)
{
    ctl_run_end();
    fake_incus_stop(incus);
}

static void an_export_is_printed(void **state)
{
    static const char records[] = "{\"changed_at\":\"2026-01-02T03:04:05Z\",\"networks\":[]}";
    static const char no_date[] = "{\"networks\":[]}";
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    fake_incus_start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    fake_incus_add(&incus, "default", "/internal/export", records);
    assert_int_equal(lbctl(socket, "export"), 0);
    assert_memory_equal(ctl_printed.out, records, strlen(records));
    assert_string_equal(ctl_printed.out + strlen(records), "\n");
    assert_string_equal(ctl_printed.err, "");
    assert_string_equal(fake_daemon_request(incus.daemon, 0), "GET /internal/export ");
    assert_int_equal(lbctl(socket, "export", "-", "--local", "--format", "json"), 0);
    assert_memory_equal(ctl_printed.out, records, strlen(records));
    assert_string_equal(ctl_printed.err, "Saved this member's own copy. Its newest change is from "
                                         "2026-01-02T03:04:05Z; later changes may be missing\n");
    assert_string_equal(fake_daemon_request(incus.daemon, 1),
                        "GET /internal/export?consistency=local ");
    assert_int_equal(lbctl(socket, "export", "--local", "--quiet"), 0);
    assert_string_equal(ctl_printed.err, "");
    fake_incus_add(&incus, "default", "/internal/export", no_date);
    assert_int_equal(lbctl(socket, "export", "--local"), 0);
    assert_non_null(strstr(ctl_printed.err, "is from an unknown time; later"));
    assert_int_equal(lbctl(socket, "export", "--format", "csv"), 2);
    assert_string_equal(ctl_printed.err, "Error: --format must be json or yaml\n");
    stop(&incus);
}

/* A file is replaced as a whole, and a link to one stays a link: backups are often written through
 * one. */
static void an_export_is_written_through_a_link(void **state)
{
    static const char records[] = "{\"load_balancers\":{\"p/n\":[]}}";
    struct fake_incus incus = {0};
    char *folder = temp_dir_new();
    char file[512];
    char alias[512];
    struct stat status;
    char text[100] = ""; /* More than the new content, none of which may be left. */
    int fd;

    (void)state;
    fake_incus_start(&incus);
    fake_incus_add(&incus, "default", "/internal/export", records);
    snprintf(file, sizeof file, "%s/file", folder);
    snprintf(alias, sizeof alias, "%s/link", folder);
    fd = open(file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, sizeof text), sizeof text);
    close(fd);
    assert_int_equal(symlink("file", alias), 0);
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "export", alias), 0);
    assert_int_equal(lstat(alias, &status), 0);
    assert_true(S_ISLNK(status.st_mode));
    fd = open(file, O_RDONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(read(fd, text, sizeof text), sizeof records); /* And a line feed. */
    close(fd);
    assert_memory_equal(text, records, sizeof records - 1);

    /* Its disk isn't mounted, say. */
    assert_int_equal(unlink(file), 0);
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "export", alias), 1);
    assert_non_null(strstr(ctl_printed.err, "/link: No such file or directory\n"));
    assert_int_equal(lstat(alias, &status), 0);
    assert_true(S_ISLNK(status.st_mode));
    stop(&incus);
    temp_dir_remove(folder);
}

/* The disk is full, say: the last good backup stays, and nothing half written beside it. */
static void a_failed_export_leaves_the_file(void **state)
{
    const struct rlimit small = {.rlim_cur = 8, .rlim_max = RLIM_INFINITY};
    struct fake_incus incus = {0};
    char *folder = temp_dir_new();
    struct rlimit limit;
    glob_t found;
    char text[100] = "";
    char path[512];
    char all[512];
    int exit_code;
    int fd;

    (void)state;
    fake_incus_start(&incus);
    fake_incus_add(&incus, "default", "/internal/export", "{\"networks\":[]}");
    snprintf(path, sizeof path, "%s/backup", folder);
    snprintf(all, sizeof all, "%s/*", folder);
    fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, "good", 4), 4);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
    assert_true(signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
    exit_code = lbctl(fake_daemon_socket(incus.daemon), "export", path);
    /* Before the next assertion, whose message goes to a file, too. */
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    assert_int_equal(exit_code, 1);
    assert_non_null(strstr(ctl_printed.err, "/backup: File too large\n"));
    assert_int_equal(pread(fd, text, sizeof text, 0), 4);
    assert_string_equal(text, "good");
    close(fd);
    assert_int_equal(glob(all, 0, NULL, &found), 0);
    assert_int_equal(found.gl_pathc, 1);
    assert_string_equal(found.gl_pathv[0], path);
    globfree(&found);
    stop(&incus);
    temp_dir_remove(folder);
}

/* A pipe, or a device, stays what it is. */
static void an_export_goes_into_a_pipe(void **state)
{
    static const char records[] = "{\"networks\":[]}";
    struct fake_incus incus = {0};
    char *folder = temp_dir_new();
    char text[100] = "";
    struct stat status;
    char path[512];
    int fd;

    (void)state;
    fake_incus_start(&incus);
    fake_incus_add(&incus, "default", "/internal/export", records);
    snprintf(path, sizeof path, "%s/pipe", folder);
    assert_int_equal(mkfifo(path, 0600), 0);
    fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "export", path), 0);
    assert_int_equal(read(fd, text, sizeof text), strlen(records) + 1);
    assert_memory_equal(text, records, strlen(records));
    close(fd);
    assert_int_equal(lstat(path, &status), 0);
    assert_true(S_ISFIFO(status.st_mode));

    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "export", folder), 1);
    assert_non_null(strstr(ctl_printed.err, ": Is a directory\n"));
    stop(&incus);
    temp_dir_remove(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_export_is_printed),
        cmocka_unit_test(an_export_is_written_through_a_link),
        cmocka_unit_test(a_failed_export_leaves_the_file),
        cmocka_unit_test(an_export_goes_into_a_pipe),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

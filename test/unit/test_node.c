/* The node on the real engine. What needs a second process spawns this program
 * again, with a word that says what to do. */
#include "base/clock.h"
#include "node/connect.h"
#include "node/engine.h"
#include "node/node.h"
#include "node/watchdog.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/temp_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <semaphore.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define STOP_TIMEOUT_MS 20000

extern char **environ;

/* What a child exits with besides an enum error_code. */
enum { CHILD_STOPPED = 100, CHILD_PASSED };

struct fixture {
    char *parent;
    char dir[512]; /* Not made yet. */
};

static int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);

    assert_non_null(f);
    f->parent = temp_dir_new();
    snprintf(f->dir, sizeof f->dir, "%s/state", f->parent);
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;

    temp_dir_remove(f->parent);
    free(f);
    return 0;
}

static int start(const char *dir, struct node **ret_node, struct error *error)
{
    return node_start(&(struct node_options){.state_dir = dir}, ret_node, error);
}

static void start_and_stop(const char *dir)
{
    struct error error = ERROR_INIT;
    struct node *node;

    if (start(dir, &node, &error) != ERROR_NONE) {
        fail_msg("%s", error.message);
    }
    node_stop(node, STOP_TIMEOUT_MS);
}

/* Fails to start, with CODE and a message that has the two pieces in it. */
static void assert_start_fails(const char *dir, enum error_code code, const char *piece_1,
                               const char *piece_2)
{
    struct error error = ERROR_INIT;
    struct node *node = NULL;

    assert_int_equal(start(dir, &node, &error), code);
    assert_null(node);
    assert_int_equal(error.code, code);
    if (strstr(error.message, piece_1) == NULL || strstr(error.message, piece_2) == NULL) {
        fail_msg("unexpected message: %s", error.message);
    }
}

static void write_file(const char *dir, const char *name, const char *text)
{
    char path[640];
    FILE *file;

    snprintf(path, sizeof path, "%s/%s", dir, name);
    file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void read_file(const char *dir, const char *name, char *out, size_t out_size)
{
    char path[640];
    FILE *file;
    size_t size;

    snprintf(path, sizeof path, "%s/%s", dir, name);
    file = fopen(path, "r");
    assert_non_null(file);
    size = fread(out, 1, out_size - 1, file);
    out[size] = '\0';
    assert_int_equal(fclose(file), 0);
}

static void each_engine_file(const char *dir, void (*each)(const char *path))
{
    char path[1024];
    struct dirent *entry;
    DIR *folder;
    size_t n = 0;

    snprintf(path, sizeof path, "%s/engine", dir);
    folder = opendir(path);
    assert_non_null(folder);
    while ((entry = readdir(folder)) != NULL) {
        if (entry->d_name[0] != '.') {
            snprintf(path, sizeof path, "%s/engine/%s", dir, entry->d_name);
            each(path);
            n++;
        }
    }
    closedir(folder);
    assert_true(n > 0);
}

/* Runs this program as `test_node WORD DIR`; its output can be read from RET_OUT. */
static pid_t spawn_child(const char *word, const char *dir, int *ret_out)
{
    char program[] = "/proc/self/exe";
    char *argv[] = {program, (char *)(uintptr_t)word, (char *)(uintptr_t)dir, NULL};
    posix_spawn_file_actions_t actions;
    int pipes[2];
    pid_t pid;

    assert_int_equal(pipe2(pipes, O_CLOEXEC), 0);
    assert_int_equal(posix_spawn_file_actions_init(&actions), 0);
    assert_int_equal(posix_spawn_file_actions_adddup2(&actions, pipes[1], STDOUT_FILENO), 0);
    assert_int_equal(posix_spawn(&pid, program, &actions, NULL, argv, environ), 0);
    posix_spawn_file_actions_destroy(&actions);
    close(pipes[1]);
    *ret_out = pipes[0];
    return pid;
}

static int await_child(pid_t pid)
{
    int status;

    assert_int_equal(waitpid(pid, &status, 0), pid);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static void read_line(int fd, char *out, size_t out_size)
{
    size_t size = 0;

    while (size < out_size - 1 && read(fd, out + size, 1) == 1 && out[size] != '\n') {
        size++;
    }
    out[size] = '\0';
}

static void starts_stops_and_starts_again(void **state)
{
    struct fixture *f = *state;
    struct error error = ERROR_INIT;
    char identity[2][512];
    char address[128];
    struct node *node;
    struct stat st;
    int fd;

    for (int round = 0; round < 2; round++) {
        assert_int_equal(start(f->dir, &node, &error), ERROR_NONE);
        assert_int_equal(node_id(node), 1);
        snprintf(address, sizeof address, "%s", node_address(node));
        assert_int_equal(address[0], '@');
        assert_int_equal(connect_to_node(NULL, address, &fd), 0);
        close(fd);
        read_file(f->dir, "node.json", identity[round], sizeof identity[round]);
        assert_non_null(strstr(identity[round], "\"bootstrapped\": true"));
        node_stop(node, STOP_TIMEOUT_MS);
        assert_int_equal(connect_to_node(NULL, address, &fd), ECONNREFUSED);
    }
    assert_string_equal(identity[0], identity[1]);
    assert_int_equal(stat(f->dir, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0700);
}

static void listener_is_closed_on_exec(void **state)
{
    struct fixture *f = *state;
    struct error error = ERROR_INIT;
    struct node *node;
    unsigned n_listeners = 0;

    assert_int_equal(start(f->dir, &node, &error), ERROR_NONE);
    for (int fd = 0; fd < 1024; fd++) {
        int listens = 0;
        socklen_t size = sizeof listens;

        if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) == 0 && listens != 0) {
            n_listeners++;
            assert_int_equal(fcntl(fd, F_GETFD) & FD_CLOEXEC, FD_CLOEXEC);
        }
    }
    assert_int_equal(n_listeners, 1);
    node_stop(node, STOP_TIMEOUT_MS);
}

static void second_process_is_kept_out(void **state)
{
    struct fixture *f = *state;
    struct error error = ERROR_INIT;
    char expected[1024];
    char line[1024];
    struct node *node;
    int out;
    pid_t pid;

    assert_int_equal(start(f->dir, &node, &error), ERROR_NONE);
    pid = spawn_child("start", f->dir, &out);
    read_line(out, line, sizeof line);
    close(out);
    assert_int_equal(await_child(pid), ERROR_CONFLICT);
    snprintf(expected, sizeof expected, "State directory %s is in use by process %ld", f->dir,
             (long)getpid());
    assert_string_equal(line, expected);
    node_stop(node, STOP_TIMEOUT_MS);
}

static void killed_process_leaves_the_directory(void **state)
{
    struct fixture *f = *state;
    char line[1024];
    int out;
    pid_t pid = spawn_child("hold", f->dir, &out);

    read_line(out, line, sizeof line);
    assert_string_equal(line, "started");
    assert_start_fails(f->dir, ERROR_CONFLICT, f->dir, "in use by process");
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(await_child(pid), -SIGKILL);
    close(out);
    start_and_stop(f->dir);
}

static void directory_that_others_can_read_is_refused(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(mkdir(f->dir, 0700), 0);
    assert_int_equal(chmod(f->dir, 0750), 0);
    assert_start_fails(f->dir, ERROR_INVALID, "has mode 0750", "chmod 0700");
    assert_int_equal(chmod(f->dir, 0700), 0);
    start_and_stop(f->dir);
}

static void directory_of_another_user_is_refused(void **state)
{
    struct fixture *f = *state;

    if (geteuid() != 0) {
        skip(); /* Only root can give a directory away. */
    }
    assert_int_equal(mkdir(f->dir, 0700), 0);
    assert_int_equal(chown(f->dir, 65534, 65534), 0);
    assert_start_fails(f->dir, ERROR_INVALID, "belongs to user 65534", "runs as user 0");
}

static void file_in_place_of_the_directory_is_refused(void **state)
{
    struct fixture *f = *state;

    write_file(f->parent, "state", "");
    assert_start_fails(f->dir, ERROR_INVALID, f->dir, "Not a directory");
}

static mode_t mode_of(const char *path)
{
    struct stat st;

    assert_int_equal(stat(path, &st), 0);
    return st.st_mode & 07777;
}

static void missing_parents_are_made(void **state)
{
    struct fixture *f = *state;
    mode_t mask = umask(027);
    char above[640];
    char dir[640];

    snprintf(above, sizeof above, "%s/above", f->dir);
    snprintf(dir, sizeof dir, "%s/above//state//", f->dir);
    start_and_stop(dir);
    umask(mask);
    assert_int_equal(mode_of(f->dir), 0750);
    assert_int_equal(mode_of(above), 0750);
    assert_int_equal(mode_of(dir), 0700);
    start_and_stop(dir);
}

static void file_in_place_of_a_parent_is_refused(void **state)
{
    struct fixture *f = *state;
    char dir[640];

    write_file(f->parent, "state", "");
    snprintf(dir, sizeof dir, "%s/above/below", f->dir);
    assert_start_fails(dir, ERROR_INVALID, f->dir, "Not a directory");
}

static void unwritable_directory_is_reported(void **state)
{
    struct fixture *f = *state;
    uid_t user = geteuid();

    assert_int_equal(mkdir(f->dir, 0500), 0);
    if (user == 0) {
        /* Root may write anywhere: be somebody else for a while. */
        assert_int_equal(chmod(f->parent, 0755), 0);
        assert_int_equal(chown(f->dir, 65534, 65534), 0);
        assert_int_equal(seteuid(65534), 0);
    }
    assert_start_fails(f->dir, ERROR_INVALID, f->dir, "Permission denied");
    assert_int_equal(seteuid(user), 0);
}

static void corrupt_identity_is_reported(void **state)
{
    static const struct {
        const char *text;
        const char *piece;
    } cases[] = {
        {"", "not JSON"},
        {"{\"version\": 1,", "not JSON"},
        {"[]", "is invalid"},
        {"{\"version\": 1, \"id\": \"1\", \"address\": \"@a\", \"bootstrapped\": true}",
         "is invalid"},
        {"{\"version\": 1, \"id\": 1, \"address\": \"@a\"}", "is invalid"},
        {"{\"version\": 1, \"id\": 1, \"address\": \"@a\", \"bootstrapped\": true, \"x\": 1}",
         "is invalid"},
        {"{\"version\": 2, \"id\": 1, \"address\": \"@a\", \"bootstrapped\": true}", "version 2"},
        {"{\"version\": 1, \"id\": 0, \"address\": \"@a\", \"bootstrapped\": true}", "invalid id"},
        {"{\"version\": 1, \"id\": -1, \"address\": \"@a\", \"bootstrapped\": true}", "invalid id"},
        {"{\"version\": 1, \"id\": 1, \"address\": \"\", \"bootstrapped\": true}",
         "invalid address"},
        {"{\"version\": 1, \"id\": 1, \"address\": \"@0123456789012345678901234567890123456789"
         "01234567890123456789012\", \"bootstrapped\": true}",
         "invalid address"},
    };
    struct fixture *f = *state;
    char identity[512];

    start_and_stop(f->dir);
    read_file(f->dir, "node.json", identity, sizeof identity);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        write_file(f->dir, "node.json", cases[i].text);
        assert_start_fails(f->dir, ERROR_CORRUPT, "/node.json", cases[i].piece);
    }
    write_file(f->dir, "node.json", identity);
    start_and_stop(f->dir);
}

static void data_without_identity_is_refused(void **state)
{
    struct fixture *f = *state;
    char path[640];

    start_and_stop(f->dir);
    snprintf(path, sizeof path, "%s/node.json", f->dir);
    assert_int_equal(unlink(path), 0);
    assert_start_fails(f->dir, ERROR_CORRUPT, "node.json", "is missing");
}

static int start_as(const char *dir, uint64_t id, const char *raft_address, struct node **ret_node,
                    struct error *error)
{
    const struct node_options options = {.state_dir = dir, .id = id, .raft_address = raft_address};

    return node_start(&options, ret_node, error);
}

/* It belongs to no cluster until a leader adds it, and so has no data; but it knows who it is. */
static void member_starts_empty_and_stays_who_it_is(void **state)
{
    struct fixture *f = *state;
    struct error error = ERROR_INIT;
    struct node *node;
    char identity[512];

    for (int round = 0; round < 3; round++) {
        /* In the last round nobody says who it is. */
        assert_int_equal(start_as(f->dir, round == 2 ? 0 : 7, round == 2 ? NULL : "@lbstate-seven",
                                  &node, &error),
                         ERROR_NONE);
        assert_int_equal(node_id(node), 7);
        assert_string_equal(node_raft_address(node), "@lbstate-seven");
        assert_string_not_equal(node_address(node), node_raft_address(node));
        node_stop(node, STOP_TIMEOUT_MS);
        read_file(f->dir, "node.json", identity, sizeof identity);
        assert_non_null(strstr(identity, "\"id\": 7"));
    }
}

static void node_of_another_identity_is_refused(void **state)
{
    static const struct {
        uint64_t id;
        const char *raft_address;
        enum error_code code;
        const char *piece;
    } cases[] = {
        {1, "@lbstate-one", ERROR_INVALID, "can't join with the id 1"},
        {7, NULL, ERROR_INVALID, "Raft address of node 7"},
        {7, "", ERROR_INVALID, "Raft address of node 7"},
        {7, "@0123456789012345678901234567890123456789012345678901234567890123", ERROR_INVALID,
         "Raft address of node 7"},
        {8, "@lbstate-seven", ERROR_CONFLICT, "already has the data of node 7: node 8 needs"},
        {7, "@lbstate-eight", ERROR_CONFLICT, "already has the data of node 7"},
    };
    struct fixture *f = *state;
    struct error error = ERROR_INIT;
    struct node *node = NULL;

    assert_int_equal(start_as(f->dir, 7, "@lbstate-seven", &node, &error), ERROR_NONE);
    node_stop(node, STOP_TIMEOUT_MS);
    node = NULL;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        error_clear(&error);
        assert_int_equal(start_as(f->dir, cases[i].id, cases[i].raft_address, &node, &error),
                         cases[i].code);
        assert_null(node);
        if (strstr(error.message, cases[i].piece) == NULL) {
            fail_msg("unexpected message: %s", error.message);
        }
    }
}

static void remove_file(const char *path)
{
    assert_int_equal(unlink(path), 0);
}

static void identity_without_data_is_refused(void **state)
{
    struct fixture *f = *state;
    struct error error = ERROR_INIT;
    struct node *node;
    char path[640];

    start_and_stop(f->dir);
    each_engine_file(f->dir, remove_file);
    assert_start_fails(f->dir, ERROR_CORRUPT, "/engine is empty", "node 1 keeps");
    snprintf(path, sizeof path, "%s/engine", f->dir);
    assert_int_equal(rmdir(path), 0);
    assert_start_fails(f->dir, ERROR_CORRUPT, "/engine is empty", "node 1 keeps");
    /* Nor may a member come back under its old id, whoever says that it may. */
    write_file(f->dir, "node.json",
               "{\"version\": 1, \"id\": 7, \"address\": \"@lbstate-seven\", "
               "\"bootstrapped\": true}");
    assert_start_fails(f->dir, ERROR_CORRUPT, "node 7 keeps", "--replace-copy");
    assert_int_equal(start_as(f->dir, 7, "@lbstate-seven", &node, &error), ERROR_CORRUPT);
}

/* As a crash between writing node.json and the end of the bootstrap leaves it. */
static void first_start_that_was_cut_off_is_made_anew(void **state)
{
    struct fixture *f = *state;
    struct error error = ERROR_INIT;
    char identity[512];
    struct node *node;

    start_and_stop(f->dir);
    write_file(f->dir, "engine/metadata1", "half");
    write_file(f->dir, "node.json",
               "{\"version\": 1, \"id\": 1, \"address\": \"@cut-off\", \"bootstrapped\": false}");
    assert_int_equal(start(f->dir, &node, &error), ERROR_NONE);
    node_stop(node, STOP_TIMEOUT_MS);
    read_file(f->dir, "node.json", identity, sizeof identity);
    assert_non_null(strstr(identity, "\"address\": \"@cut-off\""));
    assert_non_null(strstr(identity, "\"bootstrapped\": true"));
}

static void damage_segment(const char *path)
{
    char garbage[4096];
    int fd;

    if (strstr(path, "metadata") != NULL) {
        return;
    }
    memset(garbage, 0xa5, sizeof garbage);
    fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, garbage, sizeof garbage), sizeof garbage);
    close(fd);
}

static void damaged_log_is_reported_and_kept(void **state)
{
    struct fixture *f = *state;
    char line[1024];
    int out;
    pid_t pid;

    start_and_stop(f->dir);
    each_engine_file(f->dir, damage_segment);
    for (int round = 0; round < 2; round++) {
        pid = spawn_child("start", f->dir, &out);
        read_line(out, line, sizeof line);
        close(out);
        assert_int_equal(await_child(pid), ERROR_CORRUPT);
        assert_non_null(strstr(line, f->dir));
        assert_non_null(strstr(line, "engine/0000000000000001-"));
        assert_non_null(strstr(line, "lbstated --recover"));
    }
}

static void latency_has_limits(void **state)
{
    static const struct {
        unsigned latency_ms;
        int code;
    } cases[] = {
        {NODE_LATENCY_MS_MIN - 1, ERROR_INVALID},
        {NODE_LATENCY_MS_MIN, ERROR_NONE},
        {NODE_LATENCY_MS_MAX, ERROR_NONE},
        {NODE_LATENCY_MS_MAX + 1, ERROR_INVALID},
        {UINT32_MAX, ERROR_INVALID},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct node_options options = {.state_dir = f->dir,
                                             .latency_ms = cases[i].latency_ms};
        struct error error = ERROR_INIT;
        struct node *node;
        int code = node_start(&options, &node, &error);

        assert_int_equal(code, cases[i].code);
        if (code == ERROR_NONE) {
            node_stop(node, STOP_TIMEOUT_MS);
        } else {
            assert_non_null(strstr(error.message, "out of range: 5 to 1000 ms"));
        }
    }
}

static void stop_that_hangs_ends_the_process(void **state)
{
    struct fixture *f = *state;
    char line[1024];
    int out;
    int status;
    pid_t pid = spawn_child("hang", f->dir, &out);

    read_line(out, line, sizeof line);
    assert_string_equal(line, "stopping");
    status = await_child(pid);
    close(out);
    assert_int_equal(status, 0);
    start_and_stop(f->dir);
}

static void post(void *data)
{
    sem_post(data);
}

static void watchdog_calls_once_its_time_is_up(void **state)
{
    struct error error = ERROR_INIT;
    struct watchdog *watchdog;
    uint64_t start_us = clock_monotonic_us();
    sem_t expired;
    int value;

    (void)state;
    assert_int_equal(sem_init(&expired, 0, 0), 0);
    assert_int_equal(watchdog_start(30, post, &expired, &watchdog, &error), ERROR_NONE);
    assert_int_equal(sem_wait(&expired), 0);
    assert_true(clock_monotonic_us() - start_us >= 30000);
    watchdog_stop(watchdog);
    assert_int_equal(sem_getvalue(&expired, &value), 0);
    assert_int_equal(value, 0);
    sem_destroy(&expired);
}

static void watchdog_is_called_off(void **state)
{
    struct error error = ERROR_INIT;
    struct watchdog *watchdog;
    struct watchdog *shorter;
    sem_t expired;
    sem_t begun;
    int value;

    (void)state;
    assert_int_equal(sem_init(&expired, 0, 0), 0);
    assert_int_equal(sem_init(&begun, 0, 0), 0);
    assert_int_equal(watchdog_start(600000, post, &expired, &watchdog, &error), ERROR_NONE);
    /* It has begun when the time of another one is up. */
    assert_int_equal(watchdog_start(30, post, &begun, &shorter, &error), ERROR_NONE);
    assert_int_equal(sem_wait(&begun), 0);
    watchdog_stop(shorter);
    watchdog_stop(watchdog);
    assert_int_equal(sem_getvalue(&expired, &value), 0);
    assert_int_equal(value, 0);
    watchdog_stop(NULL);
    sem_destroy(&begun);
    sem_destroy(&expired);
}

static void impossible_addresses_are_refused(void **state)
{
    static const char *const addresses[] = {
        "",
        "@",
        "name",
        "127.0.0.1:1",
        /* One more than an abstract name can have. */
        ("@0123456789012345678901234567890123456789012345678901234567890123456789"
         "01234567890123456789012345678901234567"),
    };
    int fd = -1;

    (void)state;
    for (size_t i = 0; i < sizeof addresses / sizeof addresses[0]; i++) {
        assert_int_equal(connect_to_node(NULL, addresses[i], &fd), EINVAL);
        assert_int_equal(fd, -1);
    }
}

static bool stop_hangs;

/* The linker's names of engine_node_stop(), whose own name depends on the engine. */
#define PASTE(A, B)         A##B
#define PREFIXED(A, B)      PASTE(A, B)
#define real_engine_stop    PREFIXED(__real_, engine_node_stop)
#define wrapped_engine_stop PREFIXED(__wrap_, engine_node_stop)

int real_engine_stop(engine_node *engine);
int wrapped_engine_stop(engine_node *engine);
int wrapped_engine_stop(engine_node *engine)
{
    while (stop_hangs) {
        pause();
    }
    return real_engine_stop(engine);
}

static int child(const char *word, const char *dir)
{
    struct error error = ERROR_INIT;
    struct node *node;
    int code = start(dir, &node, &error);

    if (code != ERROR_NONE) {
        printf("%s\n", error.message);
        fflush(stdout);
        /* The engine leaks memory and its thread when its start fails. */
        _exit(code);
    }
    if (strcmp(word, "hold") == 0) {
        printf("started\n");
        fflush(stdout);
        for (;;) {
            pause();
        }
    }
    if (strcmp(word, "hang") == 0) {
        stop_hangs = true;
        printf("stopping\n");
        fflush(stdout);
        node_stop(node, 1000);
        return CHILD_STOPPED;
    }
    node_stop(node, STOP_TIMEOUT_MS);
    return CHILD_STOPPED;
}

#define node_test(TEST) cmocka_unit_test_setup_teardown(TEST, set_up, tear_down)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        node_test(starts_stops_and_starts_again),
        node_test(listener_is_closed_on_exec),
        node_test(second_process_is_kept_out),
        node_test(killed_process_leaves_the_directory),
        node_test(directory_that_others_can_read_is_refused),
        node_test(directory_of_another_user_is_refused),
        node_test(file_in_place_of_the_directory_is_refused),
        node_test(missing_parents_are_made),
        node_test(file_in_place_of_a_parent_is_refused),
        node_test(unwritable_directory_is_reported),
        node_test(corrupt_identity_is_reported),
        node_test(data_without_identity_is_refused),
        node_test(member_starts_empty_and_stays_who_it_is),
        node_test(node_of_another_identity_is_refused),
        node_test(identity_without_data_is_refused),
        node_test(first_start_that_was_cut_off_is_made_anew),
        node_test(damaged_log_is_reported_and_kept),
        node_test(latency_has_limits),
        node_test(stop_that_hangs_ends_the_process),
        cmocka_unit_test(watchdog_calls_once_its_time_is_up),
        cmocka_unit_test(watchdog_is_called_off),
        cmocka_unit_test(impossible_addresses_are_refused),
    };

    pid_t pid;
    int status;

    if (argc == 3) {
        return child(argv[1], argv[2]);
    }
    /* A node that doesn't stop in time ends its process with success: that must not be taken for
     * that of the tests. */
    pid = fork();
    if (pid == 0) {
        return cmocka_run_group_tests_name("node", tests, NULL, NULL) == 0 ? CHILD_PASSED
                                                                           : EXIT_FAILURE;
    }
    return waitpid(pid, &status, 0) == pid && WIFEXITED(status) &&
                   WEXITSTATUS(status) == CHILD_PASSED
               ? EXIT_SUCCESS
               : EXIT_FAILURE;
}

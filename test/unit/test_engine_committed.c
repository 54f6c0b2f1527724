/* What a node knows to be committed when it starts without a leader: only what its log still has. */
#include "engine/raft_types.h"
#include "engine/state.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/temp_dir.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define COMMAND 1

struct raft_log *logInit(void);
void logClose(struct raft_log *log);
void logStart(struct raft_log *log, raft_index snapshot_index, raft_term snapshot_term,
              raft_index start_index);
int logAppend(ENTRY_PARAMETERS);

static struct raft raft;
static struct engine_control control;

/* Three entries, the last of them of LAST_TERM. */
static void make_log(raft_term last_term)
{
    if (control.log != NULL) {
        logClose(control.log);
    }
    control.log = logInit();
    logStart(control.log, 0, 0, 1);
    for (unsigned i = 1; i <= 3; i++) {
        const struct raft_buffer buffer = {.base = raft_malloc(8), .len = 8};
        raft_term term = i < 3 ? 1 : last_term;

#if defined(LBSTATE_ENGINE_COWSQL)
        assert_int_equal(logAppend(control.log, term, (enum raft_entry_type)COMMAND, &buffer, NULL),
                         0);
#else
        assert_int_equal(logAppend(control.log, term, COMMAND, buffer, false, NULL), 0);
#endif
    }
}

/* What is committed after a start that found N_STORED entries. */
static uint64_t restored(raft_index n_stored)
{
    bool news;

    raft.commit_index = 0;
    raft.last_stored = n_stored;
    news = engine_restore_committed(&control);
    assert_int_equal(news, raft.commit_index != 0);
    return raft.commit_index;
}

static void change_byte(off_t offset)
{
    uint8_t byte;

    assert_int_equal(pread(control.committed_fd, &byte, 1, offset), 1);
    byte ^= 1;
    assert_int_equal(pwrite(control.committed_fd, &byte, 1, offset), 1);
}

static void only_what_is_there_is_committed(void **state)
{
    char *path = temp_dir_new();
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    (void)state;
    control.raft = &raft;
    control.committed_fd = engine_open_committed(fd);
    assert_true(control.committed_fd >= 0);
    make_log(2);
    assert_int_equal(restored(3), 0); /* Nothing was kept yet. */
    engine_keep_committed(&control, 3);
    assert_int_equal(restored(3), 3);
    assert_false(engine_restore_committed(&control)); /* It knows. */

    /* The last entry isn't on the disk, or is another one. */
    assert_int_equal(restored(2), 0);
    make_log(3);
    assert_int_equal(restored(3), 0);
    make_log(2);
    assert_int_equal(restored(3), 3);

    /* A crash left a part of the record: magic, index, term and their check. */
    for (off_t offset = 0; offset < 32; offset += 8) {
        change_byte(offset);
        assert_int_equal(restored(3), 0);
        change_byte(offset);
    }
    assert_int_equal(restored(3), 3);
    assert_int_equal(ftruncate(control.committed_fd, 24), 0);
    assert_int_equal(restored(3), 0);

    logClose(control.log);
    close(control.committed_fd);
    close(fd);
    temp_dir_remove(path);
}

static void on_hide(void *data, bool is_hidden)
{
    *(bool *)data = is_hidden;
}

static void older_state_is_hidden_for_a_time(void **state)
{
    char *path = temp_dir_new();
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    static bool is_hidden;

    (void)state;
    memset(&control, 0, sizeof control);
    control.raft = &raft;
    control.follower = (struct engine_follower){.data = &is_hidden, .hide = on_hide};
    control.committed_fd = engine_open_committed(fd);
    make_log(2);
    engine_keep_committed(&control, 3);
    assert_int_equal(restored(3), 3);
    assert_false(is_hidden);

    assert_int_equal(restored(1), 0);
    engine_keep_committed(&control, 2);
    engine_end_hiding(&control, 2, HIDDEN_MS_MAX - 1);
    assert_true(is_hidden);
    engine_end_hiding(&control, 2, 1);
    assert_false(is_hidden);

    assert_int_equal(restored(2), 0); /* The file still names entry 3. */
    assert_true(is_hidden);
    engine_end_hiding(&control, 3, 0);
    assert_false(is_hidden);

    logClose(control.log);
    close(control.committed_fd);
    close(fd);
    temp_dir_remove(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_what_is_there_is_committed),
        cmocka_unit_test(older_state_is_hidden_for_a_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

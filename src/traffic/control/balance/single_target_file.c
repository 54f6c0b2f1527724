#include "traffic/control/balance/single_target_file.h"

#include "base/json_writer.h"
#include "base/log.h"
#include "base/xalloc.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NAME     "chosen-targets"
#define RETRY_MS 5000

static bool parse_choice(json_t *item, struct saved_single_target *saved)
{
    const char *address;
    const char *protocol;
    const char *target;
    json_int_t listen_port;
    json_int_t port;
    json_int_t generation;

    if (json_unpack(item, "{ss ss sI ss sI sI}", "address", &address, "protocol", &protocol,
                    "listen_port", &listen_port, "target", &target, "port", &port, "generation",
                    &generation) != 0) {
        return false;
    }
    saved->choice =
        (struct single_target){.protocol = strcmp(protocol, "tcp") == 0 ? IPPROTO_TCP : IPPROTO_UDP,
                               .listen_port = (uint16_t)listen_port,
                               .target_port = (uint16_t)port,
                               .generation = (uint32_t)generation};
    return ip_parse(address, &saved->address) && ip_parse(target, &saved->choice.target) &&
           saved->address.family == saved->choice.target.family &&
           saved->choice.listen_port == listen_port && saved->choice.target_port == port &&
           saved->choice.generation == generation;
}

/* Restores the choices in the JSON array ROOT. False: ROOT is invalid, and nothing is restored. */
static bool restore(struct single_target_sync *choices, const json_t *root)
{
    const size_t n = json_array_size(root);
    struct saved_single_target *saved = xcalloc(n + 1, sizeof *saved);
    bool is_valid = json_is_array(root);

    for (size_t i = 0; is_valid && i < n; i++) {
        is_valid = parse_choice(json_array_get(root, i), &saved[i]);
    }
    if (is_valid) {
        single_target_sync_restore(choices, saved, n);
    }
    free(saved);
    return is_valid;
}

static void read_file(const struct single_target_file *file)
{
    char path[PATH_MAX];
    json_error_t error;
    json_t *root;

    snprintf(path, sizeof path, "%s/" NAME, file->folder);
    if (access(path, F_OK) != 0 && errno == ENOENT) {
        return;
    }
    root = json_load_file(path, 0, &error);
    if (!restore(file->choices, root)) {
        log_event(LOG_LEVEL_WARNING, "traffic",
                  "Can't read the chosen targets; taking those of the store and the other nodes",
                  LOG_TEXT("file", path),
                  LOG_TEXT("error", root == NULL ? error.text : "It has an invalid entry"));
    }
    json_decref(root);
}

static void write_choice(struct json_writer *w, const struct saved_single_target *saved)
{
    json_write_object_begin(w);
    json_write_member(w, "address", IP_TEXT(&saved->address));
    json_write_member(w, "protocol", ip_protocol_name(saved->choice.protocol));
    json_write_integer_member(w, "listen_port", saved->choice.listen_port);
    json_write_member(w, "target", IP_TEXT(&saved->choice.target));
    json_write_integer_member(w, "port", saved->choice.target_port);
    json_write_integer_member(w, "generation", saved->choice.generation);
    json_write_object_end(w);
}

static void make_next_text(struct single_target_file *file)
{
    struct buffer list = {0};
    struct json_writer w;

    assert(file->next_text.size == 0);
    single_target_sync_list(file->choices, &list);
    xalloc_check_buffer(&list);
    json_writer_init(&w, &file->next_text, false);
    json_write_array_begin(&w);
    for (size_t at = 0; at < list.size; at += sizeof(struct saved_single_target)) {
        write_choice(&w, (const void *)(list.data + at));
    }
    json_write_array_end(&w);
    buffer_close(&list);
    xalloc_check_buffer(&file->next_text);
    file->choices->must_save = false;
}

/* Writes TEXT to a temporary file, and syncs it. Returns 0 or an errno. */
static int write_new(int folder_fd, const struct buffer *text)
{
    const int fd = openat(folder_fd, NAME ".new", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    ssize_t n = 0;
    int number;

    if (fd < 0) {
        return errno;
    }
    for (size_t at = 0; n >= 0 && at < text->size; at += (size_t)n) {
        n = write(fd, text->data + at, text->size - at);
    }
    number = n < 0 || fsync(fd) != 0 ? errno : 0;
    close(fd);
    return number;
}

/* Replaces the file atomically, even across a power cut. Returns 0 or an errno. */
static int replace(const char *folder, const struct buffer *text)
{
    const int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int number;

    if (fd < 0) {
        return errno;
    }
    number = write_new(fd, text);
    if (number == 0 && (renameat(fd, NAME ".new", fd, NAME) != 0 || fsync(fd) != 0)) {
        number = errno;
    }
    close(fd);
    return number;
}

static void run_write(uv_work_t *work)
{
    struct single_target_file *file = work->data;

    file->errno_value = replace(file->folder, &file->text);
}

static void finish_write(uv_work_t *work, int status);

static void start_write(struct single_target_file *file)
{
    if (!file->is_writing && file->next_text.size > 0) {
        file->text = file->next_text;
        file->next_text = (struct buffer){0};
        file->is_writing = true;
        uv_queue_work(file->loop, &file->work, run_write, finish_write);
    }
}

static void finish_write(uv_work_t *work, int status)
{
    struct single_target_file *file = work->data;

    assert(status == 0);
    if (file->errno_value != 0 && file->retry_ms == 0) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't save the chosen targets; trying again",
                  LOG_TEXT("folder", file->folder), LOG_TEXT("error", strerror(file->errno_value)));
    }
    file->retry_ms = file->errno_value == 0 ? 0 : uv_now(file->loop) + RETRY_MS;
    file->is_writing = false;
    buffer_close(&file->text);
    start_write(file);
}

void single_target_file_start(struct single_target_file *file, uv_loop_t *loop,
                              struct single_target_sync *choices)
{
    const char *folder = getenv("STATE_DIRECTORY");

    *file = (struct single_target_file){.loop = loop, .folder = folder, .work.data = file};
    if (folder != NULL && folder[0] != '\0') {
        file->choices = choices;
        read_file(file);
    }
}

static bool is_outdated(const struct single_target_file *file)
{
    return file->choices != NULL && (file->choices->must_save || file->retry_ms != 0);
}

void single_target_file_advance(struct single_target_file *file)
{
    if (is_outdated(file) && !file->is_writing && uv_now(file->loop) >= file->retry_ms) {
        make_next_text(file);
        start_write(file);
    }
}

void single_target_file_stop(struct single_target_file *file)
{
    if (is_outdated(file)) {
        make_next_text(file);
        start_write(file);
    }
    file->choices = NULL;
}

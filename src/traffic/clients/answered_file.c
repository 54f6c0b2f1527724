#include "traffic/clients/answered_file.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/clients/saved_fault.h"

#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WRITE_PAUSE_MS 10000

#define NAME "answered-ports"

static bool read_fault(const struct answered_file *file, json_t *item, uint64_t now_us)
{
    const char *address = "";
    int is_udp = 0;
    json_int_t number = 0;
    json_t *fault = NULL;
    const int rv = json_unpack(item, "[sbIo]", &address, &is_udp, &number, &fault);
    struct answered_port_key key = {.protocol = is_udp != 0 ? IPPROTO_UDP : IPPROTO_TCP,
                                    .number = (uint16_t)number};
    const struct catalog_record *record =
        rv == 0 && key.number == number && ip_parse(address, &key.address)
            ? catalog_find(file->catalog, &key.address, NULL)
            : NULL;
    struct answered_port *port = answered_ports_find(file->ports, &key);

    if (record == NULL) {
        return false;
    }
    if (port == NULL) {
        port = answered_ports_add(file->ports, &key, record->version,
                                  ANSWERED_PORTS_MAX + ANSWERED_PORTS_FAILING_MAX);
    }
    return port != NULL && saved_fault_read(&port->history, fault, now_us);
}

/* Returns true if a port has got a fault back. */
static bool read_file(const struct answered_file *file)
{
    const uint64_t now_us = clock_monotonic_us();
    bool has_fault = false;
    char path[PATH_MAX];
    json_error_t error;
    json_int_t written_us;
    json_t *root;

    snprintf(path, sizeof path, "%s/" NAME, file->folder);
    root = json_load_file(path, 0, &error);
    if (root == NULL && json_error_code(&error) != json_error_cannot_open_file) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't read which ports have answered",
                  LOG_TEXT("file", path), LOG_TEXT("error", error.text));
    }
    written_us = json_integer_value(json_object_get(root, "written_us"));
    if (written_us > 0 && (uint64_t)written_us <= now_us) {
        const json_t *faults = json_object_get(root, "faults");

        answered_ports_read(file->ports, root, "ports", (uint64_t)written_us);
        for (size_t i = 0; i < json_array_size(faults); i++) {
            has_fault |= read_fault(file, json_array_get(faults, i), now_us);
        }
    }
    json_decref(root);
    return has_fault;
}

/* Atomically replaces the saved file in FOLDER with TEXT. Returns 0 or an errno. */
static int replace(const char *folder, const struct buffer *text)
{
    char path[PATH_MAX];
    char new_path[PATH_MAX];
    FILE *stream;
    bool is_written;

    snprintf(path, sizeof path, "%s/" NAME, folder);
    snprintf(new_path, sizeof new_path, "%s/" NAME ".new", folder);
    stream = fopen(new_path, "we");
    if (stream == NULL) {
        return errno;
    }
    is_written = fwrite(text->data, 1, text->size, stream) == text->size;
    return fclose(stream) == 0 && is_written && rename(new_path, path) == 0 ? 0 : errno;
}

static void write_faults(const struct answered_ports *ports, struct json_writer *w)
{
    json_write_key(w, "faults");
    json_write_array_begin(w);
    QUEUE_FOR_EACH(const struct answered_port, port, &ports->turns, link) {
        for (enum phase phase = 0; phase < PHASES; phase++) {
            if (saved_fault_is_needed(&port->history, phase)) {
                json_write_array_begin(w);
                json_write_string(w, IP_TEXT(&port->key.address));
                json_write_bool(w, port->key.protocol == IPPROTO_UDP);
                json_write_integer(w, port->key.number);
                saved_fault_write(&port->history, phase, w);
                json_write_array_end(w);
            }
        }
    }
    json_write_array_end(w);
}

static void write_file(struct answered_file *file)
{
    const uint64_t now_us = clock_monotonic_us();
    struct buffer text = {0};
    struct json_writer w;
    int number;

    json_writer_init(&w, &text, false);
    json_write_object_begin(&w);
    json_write_integer_member(&w, "written_us", (int64_t)now_us);
    answered_ports_write(file->ports, "ports", ANSWERED_PORTS_MAX, now_us, &w);
    write_faults(file->ports, &w);
    json_write_object_end(&w);
    number = buffer_failed(&text) ? ENOMEM : replace(file->folder, &text);
    if (number != 0 && !file->has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't save which ports have answered",
                  LOG_TEXT("folder", file->folder), LOG_TEXT("error", strerror(number)));
    }
    file->has_failed = number != 0;
    buffer_close(&text);
}

static void on_timer(uv_timer_t *timer)
{
    write_file(timer->data);
}

bool answered_file_advance(struct answered_file *file)
{
    if (file->ports == NULL || file->was_read || !file->catalog->is_loaded) {
        return false;
    }
    file->was_read = true;
    uv_timer_start(&file->timer, on_timer, WRITE_PAUSE_MS, WRITE_PAUSE_MS);
    return read_file(file);
}

void answered_file_start(struct answered_file *file, uv_loop_t *loop, struct answered_ports *ports,
                         const struct catalog *catalog)
{
    const char *folder = getenv("RUNTIME_DIRECTORY");

    if (folder == NULL || folder[0] == '\0') {
        *file = (struct answered_file){0};
        return;
    }
    *file = (struct answered_file){.ports = ports, .catalog = catalog, .folder = folder};
    uv_timer_init(loop, &file->timer);
    file->timer.data = file;
}

void answered_file_stop(struct answered_file *file)
{
    if (file->ports == NULL) {
        return;
    }
    if (file->was_read) {
        write_file(file);
    }
    file->ports = NULL;
    uv_close((uv_handle_t *)&file->timer, NULL);
}

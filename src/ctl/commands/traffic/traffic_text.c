#include "ctl/commands/traffic/traffic_text.h"

#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"
#include "rules/keys/idle_timeout.h"
#include "rules/keys/per_port_key.h"
#include "rules/keys/udp_timeout.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

void traffic_text_member(struct buffer *out, const json_t *object, const char *key)
{
    text_escape_string(out, member_text(object, key));
}

void traffic_text_place(struct buffer *out, const struct held_address *place)
{
    if (strcmp(place->project, "default") != 0) {
        text_escape_string(out, place->project);
        buffer_append_char(out, '/');
    }
    text_escape_string(out, place->network);
    buffer_append_char(out, ' ');
    text_escape_string(out, place->address);
}

void traffic_text_time(struct buffer *out, const char *lead, int64_t time_s)
{
    const time_t seconds = (time_t)time_s;
    char text[64];
    struct tm tm;

    if (gmtime_r(&seconds, &tm) != NULL && strftime(text, sizeof text, "%F %T UTC", &tm) > 0) {
        buffer_printf(out, "%s%s", lead, text);
    }
}

void traffic_text_check(struct buffer *out, int64_t listen_port)
{
    if (listen_port != 0) {
        buffer_printf(out, " for port %" PRId64, listen_port);
    }
}

void traffic_text_transition(struct buffer *out, int64_t since_s, const char *reason)
{
    traffic_text_time(out, " since ", since_s);
    buffer_append_string(out, reason[0] != '\0' ? ": " : "");
    text_escape_string(out, reason);
}

void traffic_text_name(struct buffer *out, const char *member)
{
    text_escape_string(out, traffic_member_name(member));
}

void traffic_text_holder(struct buffer *out, const char *member, int64_t since_s, bool is_stranded)
{
    traffic_text_name(out, member);
    if (is_stranded) {
        buffer_append_string(out, ", which doesn't serve it");
    } else {
        traffic_text_time(out, " since ", since_s);
    }
}

void traffic_text_stand_in(struct buffer *out, const char *member)
{
    if (member[0] != '\0') {
        buffer_append_string(out, "; ");
        text_escape_string(out, member);
        buffer_append_string(out, " stands in");
    }
}

void traffic_text_holder_line(struct buffer *out, const json_t *info)
{
    const json_t *holder = json_object_get(info, "holder");

    buffer_append_string(out, "Holder: ");
    if (json_is_object(holder)) {
        traffic_text_holder(out, member_text(holder, "member"), member_integer(holder, "since"),
                            member_flag(holder, "stranded"));
    } else {
        buffer_append_string(out, "none; see `lbctl status`");
    }
    traffic_text_stand_in(out, member_text(info, "stand_in"));
    buffer_append_char(out, '\n');
    if (json_object_get(info, "stage") != NULL) {
        buffer_append_string(out,
                             member_is(info, "stage", "yield")
                                 ? "Staged: yield; it is served only while nobody else has it\n"
                                 : "Staged: true; no node answers for it\n");
    }
}

void traffic_text_move_line(struct buffer *out, const json_t *info)
{
    const json_t *outcome = json_object_get(info, "connections_at_move");

    if (outcome != NULL) {
        buffer_append_string(out, "Open connections: ");
        traffic_text_member(out, outcome, "text");
        buffer_append_char(out, '\n');
    }
}

/* Appends a line for KEY if it is the idle timeout, or any form of the UDP timeout. */
static void append_timeout(struct buffer *out, const json_t *config, const char *key)
{
    const uint64_t key_s = strtoull(member_text(config, key), NULL, 10);
    uint32_t rounded_s;

    if (key_s == 0 || key_s > IDLE_TIMEOUT_MAX_S) {
        return;
    }
    if (strcmp(key, IDLE_TIMEOUT_KEY) == 0) {
        buffer_append_string(out, "Idle timeout");
    } else if (strcmp(key, UDP_TIMEOUT_KEY) == 0) {
        buffer_append_string(out, "UDP timeout");
    } else if (strcmp(per_port_key_general(key), UDP_TIMEOUT_KEY) == 0) {
        buffer_printf(out, "UDP timeout of port %u", per_port_key_listen_port(key));
    } else {
        return;
    }
    rounded_s = idle_timeout_round((uint32_t)key_s);
    buffer_printf(out, ": %" PRIu32 " s", rounded_s);
    if (rounded_s != key_s) {
        buffer_printf(out, ", rounded up from %" PRIu64 " s", key_s);
    }
    buffer_append_char(out, '\n');
}

void traffic_text_timeouts(struct buffer *out, json_t *config)
{
    for (void *at = json_object_iter(config); at != NULL; at = json_object_iter_next(config, at)) {
        append_timeout(out, config, json_object_iter_key(at));
    }
}

int traffic_text_print(struct ctl *ctl, struct buffer *text, struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    if (buffer_string(text) != NULL) {
        fputs(text->data, ctl->out);
    } else {
        rv = client_no_memory(error);
    }
    buffer_close(text);
    return rv;
}

#include "ctl/commands/traffic/traffic_text.h"

#include "ctl/io/format.h"
#include "ctl/io/text.h"

#include <string.h>
#include <time.h>

void traffic_text_member(struct buffer *out, const json_t *object, const char *key)
{
    const char *text = member_text(object, key);

    text_escape(out, text, strlen(text));
}

void traffic_text_place(struct buffer *out, const json_t *object)
{
    if (!member_is(object, "project", "default")) {
        traffic_text_member(out, object, "project");
        buffer_append_char(out, '/');
    }
    traffic_text_member(out, object, "network");
    buffer_append_char(out, ' ');
    traffic_text_member(out, object, "listen_address");
}

/* Appends the member "since" of OBJECT: " since 2026-12-25 18:17:26 UTC". */
static void traffic_text_since(struct buffer *out, const json_t *object)
{
    time_t since = (time_t)member_integer(object, "since");
    char text[64];
    struct tm tm;

    if (gmtime_r(&since, &tm) != NULL && strftime(text, sizeof text, "%F %T UTC", &tm) > 0) {
        buffer_printf(out, " since %s", text);
    }
}

void traffic_text_check(struct buffer *out, const json_t *target)
{
    if (member_integer(target, "listen_port") != 0) {
        buffer_printf(out, " for port %" JSON_INTEGER_FORMAT,
                      member_integer(target, "listen_port"));
    }
}

void traffic_text_transition(struct buffer *out, const json_t *target)
{
    traffic_text_since(out, target);
    if (member_text(target, "reason")[0] != '\0') {
        buffer_append_string(out, ": ");
        traffic_text_member(out, target, "reason");
    }
}

void traffic_text_name(struct buffer *out, const json_t *object)
{
    /* A single server has no name. */
    if (member_is(object, "member", "none")) {
        buffer_append_string(out, "this server");
    } else {
        traffic_text_member(out, object, "member");
    }
}

void traffic_text_holder(struct buffer *out, const json_t *holder)
{
    traffic_text_name(out, holder);
    if (member_flag(holder, "stranded")) {
        buffer_append_string(out, ", which doesn't serve it");
    } else {
        traffic_text_since(out, holder);
    }
}

void traffic_text_stand_in(struct buffer *out, const json_t *object)
{
    if (json_object_get(object, "stand_in") != NULL) {
        buffer_append_string(out, "; ");
        traffic_text_member(out, object, "stand_in");
        buffer_append_string(out, " stands in");
    }
}

void traffic_text_holder_line(struct buffer *out, const json_t *info)
{
    const json_t *holder = json_object_get(info, "holder");

    buffer_append_string(out, "Holder: ");
    if (json_is_object(holder)) {
        traffic_text_holder(out, holder);
    } else {
        buffer_append_string(out, "none; see `lbctl status`");
    }
    traffic_text_stand_in(out, info);
    buffer_append_char(out, '\n');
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

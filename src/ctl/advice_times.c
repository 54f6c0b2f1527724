/* The warnings about the times of health checks. */
#include "ctl/advice.h"

#include "ctl/commands/frontends/port_list.h"
#include "ctl/io/format.h"
#include "ctl/warning.h"
#include "rules/keys/check.h"
#include "rules/keys/per_port_key.h"
#include "rules/text.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A longer time is probably meant as milliseconds, which HAProxy counts. */
#define USUAL_TIME_MAX_S 120

#define LAN_PREFIX "On a lan network, this also changes"

static void add_long_time(json_t *warnings, const json_t *former, json_t *config)
{
    struct buffer text = {0};

    for (void *i = json_object_iter(config); i != NULL && text.size == 0;
         i = json_object_iter_next(config, i)) {
        const char *key = json_object_iter_key(i);
        const char *value = member_text(config, key);
        const unsigned long time_s = strtoul(value, NULL, 10);

        if (time_s > USUAL_TIME_MAX_S && !member_is(former, key, value) &&
            text_in_words(per_port_key_general(key), "healthcheck.interval healthcheck.timeout")) {
            buffer_printf(
                &text,
                "The key \"%s\" counts seconds, so %lu means %lu minutes, in which a dead server "
                "may go unnoticed. For milliseconds, write the unit, as in 2000ms",
                key, time_s, time_s / 60);
        }
    }
    warning_add_text(warnings, &text);
}

static void read_checks(json_t *config, struct check_config *ret_checks)
{
    check_config_init(ret_checks);
    for (void *i = json_object_iter(config); i != NULL; i = json_object_iter_next(config, i)) {
        const char *key = json_object_iter_key(i);

        check_config_add(ret_checks, key, member_text(config, key));
    }
}

/* The times of one check on a lan network. The record doesn't tell the type of its network. */
struct times {
    bool is_on;
    bool has_interval; /* A key sets it. */
    bool has_timeout;
    uint32_t interval_ms;
    uint32_t connect_ms;
    uint32_t answer_ms;
};

/* PORT has the listen port of the check; NULL: the general check. */
static struct times read_times(json_t *config, const struct check_config *checks,
                               const struct check_keys *port)
{
    const struct check_keys *own = NULL;
    struct check_settings settings;
    char key[48] = "";

    if (port != NULL) {
        const char *protocol = port->protocol == IPPROTO_TCP ? "tcp" : "udp";

        snprintf(key, sizeof key, "%u", port->listen_port);
        own = check_config_find(checks, protocol, key, NULL);
        snprintf(key, sizeof key, "%s.%u.healthcheck.interval", protocol, port->listen_port);
    }
    settings = check_config_read(checks, own);
    check_settings_set_defaults(&settings, true);
    return (struct times){.is_on = check_config_is_on(checks, own),
                          .has_interval = !member_is(config, key, "") ||
                                          !member_is(config, "healthcheck.interval", ""),
                          .has_timeout = !settings.has_default_timeout,
                          .interval_ms = settings.interval_ms,
                          .connect_ms = MIN(settings.connect_ms, settings.timeout_ms),
                          .answer_ms =
                              settings.prompt_ms != 0 ? settings.prompt_ms : settings.timeout_ms};
}

static void append_time(struct buffer *text, const char *name, uint32_t before_ms, uint32_t now_ms)
{
    if (before_ms != now_ms) {
        buffer_printf(text, "%s the %s from %g s to %g s", text->size == 0 ? LAN_PREFIX : ",", name,
                      before_ms / 1000.0, now_ms / 1000.0);
    }
}

/* Writes the times that differ although no key sets them to the empty TEXT. */
static void write_changes(struct buffer *text, struct times before, struct times now)
{
    if (now.is_on && !before.has_interval && !now.has_interval) {
        append_time(text, "interval of the checks", before.interval_ms, now.interval_ms);
    }
    if (now.is_on && before.is_on && !before.has_timeout && !now.has_timeout) {
        append_time(text, "timeout for connecting", before.connect_ms, now.connect_ms);
        append_time(text, "provisional timeout", before.answer_ms, now.answer_ms);
    }
    if (text->size > 0) {
        buffer_printf(text, ". To choose the times, set %s%s%s",
                      now.has_interval ? "" : "healthcheck.interval",
                      now.has_interval || now.has_timeout ? "" : " and ",
                      now.has_timeout ? "" : "healthcheck.timeout");
    }
}

/* A port that gets another number takes its keys along, so only the same ports can be compared. */
static void add_changed_times(json_t *warnings, json_t *former, json_t *config, bool has_same_ports)
{
    struct check_config before;
    struct check_config now;
    struct buffer text = {0};

    read_checks(former, &before);
    read_checks(config, &now);
    write_changes(&text, read_times(former, &before, NULL), read_times(config, &now, NULL));
    for (size_t i = 0; has_same_ports && i < now.n_ports + before.n_ports && text.size == 0; i++) {
        const struct check_keys *port =
            i < now.n_ports ? &now.ports[i] : &before.ports[i - now.n_ports];

        write_changes(&text, read_times(former, &before, port), read_times(config, &now, port));
    }
    warning_add_text(warnings, &text);
}

void advice_add_times(json_t *warnings, const json_t *before, const json_t *record)
{
    json_t *former = json_object_get(before, "config");
    json_t *config = json_object_get(record, "config");

    add_long_time(warnings, former, config);
    add_changed_times(warnings, former, config,
                      before == NULL || port_list_has_same_entries(before, record));
}

/* Returns the size of WARNINGS if none is about default times. */
static size_t find_lan_warning(const json_t *warnings)
{
    size_t i = 0;

    while (i < json_array_size(warnings) && strncmp(json_string_value(json_array_get(warnings, i)),
                                                    LAN_PREFIX, strlen(LAN_PREFIX)) != 0) {
        i++;
    }
    return i;
}

bool advice_assumes_lan(const json_t *warnings)
{
    return find_lan_warning(warnings) < json_array_size(warnings);
}

void advice_drop_lan(json_t *warnings)
{
    json_array_remove(warnings, find_lan_warning(warnings)); /* Fails without one, which is fine. */
}

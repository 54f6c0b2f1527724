/* Compares an existing record with the one of a file. Both are converted to the form that the
 * daemon would store, and then compared as JSON. */
#include "ctl/io/format.h"
#include "ctl/files/import.h"
#include "ctl/io/json_text.h"
#include "ctl/commands/port_list.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define WEIGHT_DEFAULT 1
#define STATE_DEFAULT  "active"

static bool is_feature(const char *key)
{
    return strncmp(key, "features.", strlen("features.")) == 0;
}

/* Whether the daemon adds the absent KEY to networks and projects. An EXACT record was saved
 * without the key on purpose; the daemon then only adds the keys that it needs. */
static bool is_filled_in(const char *key, bool exact)
{
    static const char *const keys[] = {"ipv4.address", "ipv4.nat", "ipv6.address", "ipv6.nat",
                                       "ipv4.dhcp"};

    if (strncmp(key, "volatile.", strlen("volatile.")) == 0 || strcmp(key, "bridge.mtu") == 0) {
        return true;
    }
    for (size_t i = 0; !exact && i < sizeof keys / sizeof keys[0]; i++) {
        if (strcmp(key, keys[i]) == 0) {
            return true;
        }
    }
    return !exact && is_feature(key);
}

static json_t *trimmed(const json_t *value)
{
    const char *text = json_string_value(value);
    size_t size = json_string_length(value);

    if (text == NULL) {
        return json_string("");
    }
    while (size > 0 && isspace((unsigned char)text[0])) {
        text++;
        size--;
    }
    while (size > 0 && isspace((unsigned char)text[size - 1])) {
        size--;
    }
    return json_stringn(text, size);
}

/* An IPv4-mapped IPv6 address is the IPv4 address. */
static json_t *canonical_address(const json_t *value)
{
    static const unsigned char mapped[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    json_t *text = trimmed(value);
    unsigned char bytes[16];
    char out[INET6_ADDRSTRLEN];
    const char *canonical = NULL;

    if (text == NULL) {
        return NULL;
    }
    if (inet_pton(AF_INET, json_string_value(text), bytes) == 1) {
        canonical = inet_ntop(AF_INET, bytes, out, sizeof out);
    } else if (inet_pton(AF_INET6, json_string_value(text), bytes) == 1) {
        canonical = memcmp(bytes, mapped, sizeof mapped) == 0
                        ? inet_ntop(AF_INET, bytes + sizeof mapped, out, sizeof out)
                        : inet_ntop(AF_INET6, bytes, out, sizeof out);
    }
    if (canonical == NULL) {
        return text; /* The text isn't an address; the daemon will refuse it. */
    }
    json_decref(text);
    return json_string(canonical);
}

static json_t *canonical_ports(const json_t *value)
{
    const char *text = json_string_value(value);
    struct buffer out = {0};
    json_t *ports = NULL;

    port_list_append(&out, text != NULL ? text : "");
    if (!buffer_failed(&out)) {
        ports = json_stringn(out.size > 0 ? out.data : "", out.size);
    }
    buffer_close(&out);
    return ports;
}

/* Converts values to strings, and removes empty ones, as the daemon does. */
static json_t *canonical_config(const json_t *config)
{
    json_t *canonical = json_object();
    const char *key;
    json_t *value;

    json_object_foreach((json_t *)config, key, value)
    {
        char *text = NULL;
        int failed = 0;

        if (json_is_null(value) || (json_is_string(value) && json_string_length(value) == 0)) {
            continue;
        }
        if (json_is_string(value)) {
            failed = json_object_set(canonical, key, value);
        } else {
            text = json_text(value, JSON_ENCODE_ANY);
            failed = text == NULL || json_object_set_new(canonical, key, json_string(text)) != 0;
        }
        free(text);
        if (failed != 0) {
            json_decref(canonical);
            return NULL;
        }
    }
    return canonical;
}

/* Appends NEW to ARRAY, and takes ownership of it. If either is NULL, or on failure, frees ARRAY
 * and returns NULL. */
static json_t *append(json_t *array, json_t *new)
{
    if (json_array_append_new(array, new) != 0) {
        json_decref(array);
        return NULL;
    }
    return array;
}

/* Returns the member KEY of BACKEND, or FALLBACK if it is absent or null. Takes ownership of
 * FALLBACK. */
static json_t *member_or(const json_t *backend, const char *key, json_t *fallback)
{
    json_t *value = json_object_get(backend, key);

    if (value == NULL || json_is_null(value)) {
        return fallback;
    }
    json_decref(fallback);
    return json_incref(value);
}

static json_t *canonical_backends(const json_t *backends)
{
    json_t *canonical = json_array();

    for (size_t i = 0; canonical != NULL && i < json_array_size(backends); i++) {
        const json_t *backend = json_array_get(backends, i);

        canonical = append(
            canonical,
            json_pack("{s:s, s:o, s:o, s:o, s:o, s:o}", "name", member_text(backend, "name"),
                      "description", trimmed(json_object_get(backend, "description")),
                      "target_port", canonical_ports(json_object_get(backend, "target_port")),
                      "target_address",
                      canonical_address(json_object_get(backend, "target_address")), "weight",
                      member_or(backend, "weight", json_integer(WEIGHT_DEFAULT)), "state",
                      member_or(backend, "state", json_string(STATE_DEFAULT))));
    }
    return canonical;
}

static json_t *canonical_port_list(const json_t *ports)
{
    json_t *canonical = json_array();

    for (size_t i = 0; canonical != NULL && i < json_array_size(ports); i++) {
        const json_t *port = json_array_get(ports, i);
        const json_t *names = json_object_get(port, "target_backend");

        canonical = append(
            canonical,
            json_pack("{s:o, s:o, s:o, s:o}", "description",
                      trimmed(json_object_get(port, "description")), "protocol",
                      trimmed(json_object_get(port, "protocol")), "listen_port",
                      canonical_ports(json_object_get(port, "listen_port")), "target_backend",
                      json_is_array(names) ? json_copy((json_t *)names) : json_array()));
    }
    return canonical;
}

static json_t *canonical_forward_ports(const json_t *ports)
{
    json_t *canonical = json_array();

    for (size_t i = 0; canonical != NULL && i < json_array_size(ports); i++) {
        const json_t *port = json_array_get(ports, i);

        canonical = append(
            canonical,
            json_pack("{s:o, s:o, s:o, s:o, s:o, s:b}", "description",
                      trimmed(json_object_get(port, "description")), "protocol",
                      trimmed(json_object_get(port, "protocol")), "listen_port",
                      canonical_ports(json_object_get(port, "listen_port")), "target_port",
                      canonical_ports(json_object_get(port, "target_port")), "target_address",
                      canonical_address(json_object_get(port, "target_address")), "snat",
                      json_is_true(json_object_get(port, "snat"))));
    }
    return canonical;
}

/* The config of a forward has its default target address. */
static json_t *canonical_forward(const json_t *record, json_t *config)
{
    const json_t *target = json_object_get(config, "target_address");

    if (target != NULL &&
        json_object_set_new(config, "target_address", canonical_address(target)) != 0) {
        json_decref(config);
        return NULL;
    }
    return json_pack("{s:o, s:o, s:o, s:o}", "listen_address",
                     canonical_address(json_object_get(record, "listen_address")), "description",
                     trimmed(json_object_get(record, "description")), "config", config, "ports",
                     canonical_forward_ports(json_object_get(record, "ports")));
}

static json_t *canonical_record(enum import_kind kind, const json_t *record)
{
    json_t *config = canonical_config(json_object_get(record, "config"));

    if (kind == IMPORT_SERVER) {
        return config;
    }
    if (kind == IMPORT_FORWARD) {
        return canonical_forward(record, config);
    }
    if (kind != IMPORT_LOAD_BALANCER) {
        return json_pack("{s:s, s:s, s:o}", "description", member_text(record, "description"),
                         "type", member_text(record, "type"), "config", config);
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "listen_address",
                     canonical_address(json_object_get(record, "listen_address")), "description",
                     trimmed(json_object_get(record, "description")), "config", config, "backends",
                     canonical_backends(json_object_get(record, "backends")), "ports",
                     canonical_port_list(json_object_get(record, "ports")));
}

/* Removes keys from EXISTING that the daemon added because OURS lacks them. */
static void drop_filled_in(const json_t *ours, json_t *existing, bool exact)
{
    void *next;
    const char *key;
    json_t *value;

    json_object_foreach_safe(existing, next, key, value)
    {
        if (is_filled_in(key, exact) && json_object_get(ours, key) == NULL) {
            json_object_del(existing, key);
        }
    }
}

/* Sets RET_SAME to whether creating RECORD would give EXISTING. */
static bool compare(const struct import_record *record, const json_t *existing, bool *ret_same)
{
    json_t *a = canonical_record(record->kind, record->record);
    json_t *b = canonical_record(record->kind, existing);
    bool ok = a != NULL && b != NULL;

    if (ok) {
        if (record->kind < IMPORT_LOAD_BALANCER) {
            drop_filled_in(json_object_get(a, "config"), json_object_get(b, "config"),
                           record->exact);
        }
        *ret_same = json_equal(a, b) != 0;
    }
    json_decref(a);
    json_decref(b);
    return ok;
}

/* The daemon creates two records by itself: the project "default", and its settings, which are
 * empty. */
static bool is_untouched(const struct import_record *record, const json_t *existing)
{
    const json_t *config = json_object_get(existing, "config");
    const char *key;
    json_t *value;

    if (record->kind == IMPORT_SERVER) {
        return json_object_size(config) == 0;
    }
    if (record->kind != IMPORT_PROJECT || strcmp(record->name, "default") != 0 ||
        strcmp(member_text(existing, "description"), "Default Incus project") != 0) {
        return false;
    }
    json_object_foreach((json_t *)config, key, value)
    {
        if (!is_feature(key)) {
            return false;
        }
    }
    return true;
}

bool import_judge(const struct import_record *record, const json_t *existing,
                  enum import_verdict *ret_verdict)
{
    bool same = false;

    if (!compare(record, existing, &same)) {
        return false;
    }
    if (same) {
        *ret_verdict = IMPORT_SAME;
    } else {
        *ret_verdict = is_untouched(record, existing) ? IMPORT_UNTOUCHED : IMPORT_DIFFERENT;
    }
    return true;
}

bool import_needs_v2(enum import_kind kind, const json_t *record)
{
    const json_t *backends =
        kind == IMPORT_LOAD_BALANCER ? json_object_get(record, "backends") : NULL;

    for (size_t i = 0; i < json_array_size(backends); i++) {
        const json_t *backend = json_array_get(backends, i);
        const json_t *weight = json_object_get(backend, "weight");
        const json_t *state = json_object_get(backend, "state");

        if (weight != NULL && !json_is_null(weight) &&
            json_integer_value(weight) != WEIGHT_DEFAULT) {
            return true;
        }
        if (state != NULL && !json_is_null(state) &&
            strcmp(member_text(backend, "state"), STATE_DEFAULT) != 0) {
            return true;
        }
    }
    return false;
}

json_t *import_address(const char *text)
{
    json_t *value = json_string(text);
    json_t *address = value != NULL ? canonical_address(value) : NULL;

    json_decref(value);
    return address;
}

bool import_is_true(const char *text)
{
    return strcasecmp(text, "true") == 0 || strcasecmp(text, "yes") == 0 ||
           strcasecmp(text, "on") == 0 || strcmp(text, "1") == 0;
}

bool import_is_served(const json_t *network)
{
    return strcmp(member_text(network, "type"), "lan") == 0 ||
           import_is_true(member_text(json_object_get(network, "config"), "traffic.serve"));
}

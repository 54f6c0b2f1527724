/* Makes the bodies of requests that create the records of a file. */
#include "ctl/io/format.h"
#include "ctl/files/import.h"

#include <string.h>

json_t *import_body(const struct import_record *record)
{
    static const char *const members[] = {"description", "config", "backends", "ports"};
    json_t *body = json_object();
    int failed = body == NULL;

    for (size_t i = 0; !failed && i < sizeof members / sizeof members[0]; i++) {
        json_t *value = json_object_get(record->record, members[i]);

        if (value != NULL && !json_is_null(value)) {
            failed = json_object_set(body, members[i], value);
        }
    }
    if (!failed && (record->kind == IMPORT_UPLINK || record->kind == IMPORT_NETWORK)) {
        failed =
            json_object_set_new(body, "type", json_string(member_text(record->record, "type")));
    }
    if (!failed && record->kind != IMPORT_SERVER) {
        failed = json_object_set_new(
            body, record->kind >= IMPORT_LOAD_BALANCER ? "listen_address" : "name",
            json_string(record->name));
    }
    if (failed) {
        json_decref(body);
        return NULL;
    }
    return body;
}

static bool is_restriction(const char *key)
{
    return strcmp(key, "restricted") == 0 || strncmp(key, "restricted.", 11) == 0 ||
           strncmp(key, "limits.", 7) == 0;
}

bool import_is_restricted(const struct import_record *record)
{
    const char *key;
    json_t *value;

    if (record->kind == IMPORT_PROJECT) {
        json_object_foreach(json_object_get(record->record, "config"), key, value)
        {
            if (is_restriction(key)) {
                return true;
            }
        }
    }
    return false;
}

/* Gives BODY its own copy of the config, and returns that, borrowed. NULL: no memory. */
static json_t *own_config(json_t *body)
{
    const json_t *shared = json_object_get(body, "config");
    json_t *config = json_object();

    /* Without memory json_copy() omits keys without an error. */
    if (json_is_object(shared) && json_object_update(config, (json_t *)shared) != 0) {
        json_decref(config);
        return NULL;
    }
    return json_object_set_new(body, "config", config) == 0 ? config : NULL;
}

json_t *import_first_body(const struct import_record *record)
{
    json_t *body = import_body(record);
    const char *key;
    json_t *config;
    json_t *value;
    void *next;

    if (body == NULL || !import_is_restricted(record)) {
        return body;
    }
    config = own_config(body);
    if (config == NULL) {
        json_decref(body);
        return NULL;
    }
    json_object_foreach_safe(config, next, key, value)
    {
        if (is_restriction(key)) {
            json_object_del(config, key);
        }
    }
    return body;
}

bool import_prevent_filling(const struct import_record *record, json_t *body)
{
    static const struct {
        const char *address;
        const char *on_uplink;
    } families[] = {
        {"ipv4.address", "volatile.network.ipv4.address"},
        {"ipv6.address", "volatile.network.ipv6.address"},
    };
    json_t *config;
    bool ok;

    if (strcmp(member_text(body, "type"), "physical") == 0 ||
        strcmp(member_text(body, "type"), "lan") == 0) {
        return true; /* The network has no address of its own. */
    }
    config = own_config(body);
    ok = config != NULL;
    for (size_t i = 0; ok && i < sizeof families / sizeof families[0]; i++) {
        /* A network without an address of its own gets none on its uplink either. */
        if (json_object_get(config, families[i].address) == NULL ||
            (record->kind == IMPORT_NETWORK &&
             json_object_get(config, families[i].on_uplink) == NULL)) {
            ok = json_object_set_new(config, families[i].address, json_string("none")) == 0;
        }
    }
    return ok;
}

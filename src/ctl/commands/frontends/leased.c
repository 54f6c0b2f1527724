#include "ctl/commands/frontends/leased.h"

#include "ctl/commands/frontends/port_list.h"
#include "ctl/commands/frontends/record_parts.h"
#include "ctl/io/xjson.h"

bool leased_is(const json_t *backend)
{
    return member_integer(backend, "ttl") > 0;
}

bool leased_has_any(const json_t *lb)
{
    const json_t *backends = json_object_get(lb, "backends");

    for (size_t i = 0; i < json_array_size(backends); i++) {
        if (leased_is(json_array_get(backends, i))) {
            return true;
        }
    }
    return false;
}

json_t *leased_new_index(const json_t *lb)
{
    const json_t *backends = json_object_get(lb, "backends");
    json_t *index = xalloc_check(json_object());

    for (size_t i = 0; i < json_array_size(backends); i++) {
        json_t *backend = json_array_get(backends, i);

        if (leased_is(backend)) {
            xjson_set(index, member_text(backend, "name"), json_incref(backend));
        }
    }
    return index;
}

/* NAME is an item of a port's target_backend. */
static bool is_among(const json_t *backends, const json_t *name)
{
    return json_is_string(name) && json_object_get(backends, json_string_value(name)) != NULL;
}

void leased_remove(json_t *lb, const json_t *spared)
{
    json_t *backends = json_object_get(lb, "backends");
    const json_t *ports = json_object_get(lb, "ports");
    json_t *removed = xalloc_check(json_object());

    for (size_t i = json_array_size(backends); i-- > 0;) {
        const json_t *backend = json_array_get(backends, i);

        if (leased_is(backend) && !is_among(spared, json_object_get(backend, "name"))) {
            xjson_set(removed, member_text(backend, "name"), json_null());
            json_array_remove(backends, i);
        }
    }
    for (size_t i = 0; i < json_array_size(ports); i++) {
        json_t *names = json_object_get(json_array_get(ports, i), "target_backend");

        for (size_t j = json_array_size(names); j-- > 0;) {
            if (is_among(removed, json_array_get(names, j))) {
                json_array_remove(names, j);
            }
        }
    }
    json_decref(removed);
}

json_t *leased_new_without(const json_t *lb, const json_t *spared)
{
    json_t *copy = lb != NULL ? xalloc_check(json_deep_copy(lb)) : NULL;

    leased_remove(copy, spared);
    return copy;
}

void leased_forget_named(json_t *backends, const json_t *lb)
{
    const json_t *named = json_object_get(lb, "backends");

    for (size_t i = 0; i < json_array_size(named); i++) {
        json_object_del(backends, member_text(json_array_get(named, i), "name"));
    }
}

static bool share_listen_port(const json_t *a, const json_t *b)
{
    return member_is(a, "protocol", member_text(b, "protocol")) &&
           port_list_overlap(member_text(a, "listen_port"), member_text(b, "listen_port"));
}

/* Gives PORT those of BACKENDS that the port FORMER had. */
static void join(json_t *port, const json_t *former, const json_t *backends)
{
    const json_t *names = json_object_get(former, "target_backend");

    for (size_t i = 0; i < json_array_size(names); i++) {
        json_t *name = json_array_get(names, i);

        if (is_among(backends, name) && !list_has(json_object_get(port, "target_backend"), name)) {
            xjson_append(record_part_list(port, "target_backend"), json_incref(name));
        }
    }
}

void leased_add(json_t *lb, const json_t *stored, json_t *backends)
{
    const json_t *ports = json_object_get(lb, "ports");
    const json_t *former_ports = json_object_get(stored, "ports");

    if (json_object_size(backends) == 0) {
        return;
    }
    for (void *i = json_object_iter(backends); i != NULL; i = json_object_iter_next(backends, i)) {
        xjson_append(record_part_list(lb, "backends"), json_incref(json_object_iter_value(i)));
    }
    for (size_t i = 0; i < json_array_size(ports); i++) {
        for (size_t j = 0; j < json_array_size(former_ports); j++) {
            if (share_listen_port(json_array_get(ports, i), json_array_get(former_ports, j))) {
                join(json_array_get(ports, i), json_array_get(former_ports, j), backends);
            }
        }
    }
}

#include "ctl/files/revert_leases.h"

#include "ctl/commands/frontends/leased.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"

/* A member of an item. Its keys are the names of the backends that the revision has changed. */
#define CHANGED "changed_leases"

/* Returns an object with an array for each backend of LB that has a lease: the backend and its ports. */
static json_t *new_places(const json_t *lb)
{
    const json_t *ports = json_object_get(lb, "ports");
    json_t *places = leased_new_index(lb);

    for (void *i = json_object_iter(places); i != NULL; i = json_object_iter_next(places, i)) {
        xjson_set(places, json_object_iter_key(i), json_pack("[O]", json_object_iter_value(i)));
    }
    for (size_t i = 0; i < json_array_size(ports); i++) {
        const json_t *port = json_array_get(ports, i);
        const json_t *names = json_object_get(port, "target_backend");

        for (size_t j = 0; j < json_array_size(names); j++) {
            json_t *place = json_object_get(places, json_string_value(json_array_get(names, j)));

            if (place != NULL) {
                xjson_append(place, json_sprintf("%s:%s", member_text(port, "protocol"),
                                                 member_text(port, "listen_port")));
            }
        }
    }
    return places;
}

/* Adds the keys of PLACES to CHANGED whose values OTHERS lacks. */
static void add_changed(json_t *changed, json_t *places, const json_t *others)
{
    for (void *i = json_object_iter(places); i != NULL; i = json_object_iter_next(places, i)) {
        const char *name = json_object_iter_key(i);

        if (!json_equal(json_object_iter_value(i), json_object_get(others, name))) {
            xjson_set(changed, name, json_null());
        }
    }
}

static void remove_others(json_t *item)
{
    leased_remove(json_object_get(item, "before"), json_object_get(item, CHANGED));
    leased_remove(json_object_get(item, "after"), json_object_get(item, CHANGED));
}

void revert_leases_prepare(json_t *item)
{
    json_t *before = new_places(json_object_get(item, "before"));
    json_t *after = new_places(json_object_get(item, "after"));
    json_t *changed = xalloc_check(json_object());

    add_changed(changed, before, after);
    add_changed(changed, after, before);
    xjson_set(item, CHANGED, changed);
    remove_others(item);
    json_decref(after);
    json_decref(before);
}

json_t *revert_leases_new_without_others(const json_t *item, const json_t *record)
{
    return leased_new_without(record, json_object_get(item, CHANGED));
}

json_t *revert_leases_new_former(const json_t *item, const json_t *stored)
{
    json_t *former = xalloc_check(json_deep_copy(json_object_get(item, "before")));
    json_t *changed = json_object_get(item, CHANGED);
    json_t *others = leased_new_index(stored);

    for (void *i = json_object_iter(changed); i != NULL; i = json_object_iter_next(changed, i)) {
        json_object_del(others, json_object_iter_key(i));
    }
    leased_forget_named(others, former);
    leased_add(former, stored, others);
    json_decref(others);
    return former;
}

bool revert_leases_forget_ended(json_t *item, const json_t *stored)
{
    json_t *ended = leased_new_index(json_object_get(item, "after"));
    bool has_any;

    leased_forget_named(ended, stored);
    has_any = json_object_size(ended) > 0;
    for (void *i = json_object_iter(ended); i != NULL; i = json_object_iter_next(ended, i)) {
        json_object_del(json_object_get(item, CHANGED), json_object_iter_key(i));
    }
    remove_others(item);
    json_decref(ended);
    return has_any;
}

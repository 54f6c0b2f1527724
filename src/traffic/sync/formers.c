#include "traffic/sync/formers.h"

#include "traffic/kernel/direct.h"

#include <stdlib.h>

/* Its connections reach the sync table well within this time. */
#define UNUSED_S 60

/* That also follows a new interface. */
#define RENEW_S 60

struct former {
    struct orphan name;
    struct hash_entry entry;
    struct ip target;
    bool is_used;
    bool is_new;
    int64_t used_s;
    int64_t renew_s;
};

static struct former *next_former(const struct formers *formers, const struct former *former)
{
    return hash_table_object(
        hash_table_next(&formers->table, former == NULL ? NULL : &former->entry), struct former,
        entry);
}

static struct former *find(const struct formers *formers, const struct orphan *name)
{
    return hash_table_object(hash_table_find(&formers->table, name, sizeof *name), struct former,
                             entry);
}

static void remove_former(struct formers *formers, struct former *former)
{
    formers->n_new -= former->is_new;
    hash_table_remove(&formers->table, &former->entry);
    free(former);
}

void formers_close(struct formers *formers)
{
    struct former *next;

    for (struct former *former = next_former(formers, NULL); former != NULL; former = next) {
        next = next_former(formers, former);
        remove_former(formers, former);
    }
    hash_table_close(&formers->table);
}

/* False: out of memory. */
static bool add(struct formers *formers, const struct ip *address, const struct ip *target,
                bool is_new, int64_t now_s)
{
    const struct orphan name = {*address, direct_target_id(target)};
    struct former *former = find(formers, &name);

    if (former == NULL) {
        former = malloc(sizeof *former);
        if (former == NULL) {
            return false;
        }
        *former = (struct former){
            .name = name, .target = *target, .is_new = is_new, .renew_s = now_s + RENEW_S};
        formers->n_new += is_new;
        hash_table_add(&formers->table, &former->entry, &former->name, sizeof former->name);
    }
    former->used_s = now_s;
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the table has it. */
    return true;
}

static int compare_addresses(const void *a, const void *b)
{
    return ip_compare(a, b);
}

/* The loader has given the kernel their elements. */
bool formers_note_change(struct formers *formers, const struct service *before,
                         const struct service *after, int64_t now_s)
{
    struct buffer staying = {0};
    size_t n;
    bool ok;

    for (size_t i = 0; i < after->n_ports; i++) {
        for (size_t j = 0; j < after->ports[i].n_targets; j++) {
            buffer_append(&staying, &after->ports[i].targets[j].address, sizeof(struct ip));
        }
    }
    ok = !buffer_failed(&staying);
    n = staying.size / sizeof(struct ip);
    if (n > 0) {
        qsort(staying.data, n, sizeof(struct ip), compare_addresses);
    }
    for (size_t i = 0; i < before->n_ports; i++) {
        for (size_t j = 0; j < before->ports[i].n_targets && ok; j++) {
            const struct ip *target = &before->ports[i].targets[j].address;

            if (n == 0 ||
                bsearch(target, staying.data, n, sizeof *target, compare_addresses) == NULL) {
                ok = add(formers, &before->address, target, false, now_s);
            }
        }
    }
    buffer_close(&staying);
    return ok;
}

void formers_note_use(struct formers *formers, const struct buffer *orphans, int64_t now_s)
{
    struct former *next;

    for (size_t i = 0; i < orphans->size / sizeof(struct orphan); i++) {
        struct former *former = find(formers, (const struct orphan *)(void *)orphans->data + i);

        if (former != NULL) {
            former->used_s = now_s;
            former->is_used = true;
        }
    }
    for (struct former *former = next_former(formers, NULL); former != NULL; former = next) {
        next = next_former(formers, former);
        former->is_used &= former->used_s == now_s;
        if (now_s - former->used_s >= UNUSED_S) {
            remove_former(formers, former);
        }
    }
}

void formers_write(const struct formers *formers, struct json_writer *w)
{
    const struct former *former = NULL;
    size_t n = 0;

    json_write_array_begin(w);
    while (n < FORMERS_MAX && (former = next_former(formers, former)) != NULL) {
        char address[IP_TEXT_SIZE];
        char target[IP_TEXT_SIZE];

        if (former->is_used) {
            ip_format(&former->name.address, address);
            ip_format(&former->target, target);
            json_write_strings(w, (const char *const[]){address, target}, 2);
            n++;
        }
    }
    json_write_array_end(w);
}

static bool read_address(const json_t *pair, size_t i, struct ip *ret_ip)
{
    const char *text = json_string_value(json_array_get(pair, i));

    return text != NULL && ip_parse(text, ret_ip);
}

int formers_read(struct formers *formers, const json_t *list, int64_t now_s, struct error *error)
{
    if ((list != NULL && !json_is_array(list)) || json_array_size(list) > FORMERS_MAX) {
        return error_set(error, ERROR_INVALID, "The removed targets must be a list of at most %d",
                         FORMERS_MAX);
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *pair = json_array_get(list, i);
        struct ip address;
        struct ip target;

        if (!read_address(pair, 0, &address) || !read_address(pair, 1, &target) ||
            address.family != target.family) {
            return error_set(error, ERROR_INVALID, "Removed target %zu is malformed", i + 1);
        }
        if (!add(formers, &address, &target, true, now_s)) {
            return error_no_memory(error);
        }
    }
    return ERROR_NONE;
}

static void add_elements(const struct former *former, const struct link *link, struct elements *out)
{
    const struct ip_subnet host = {former->target, former->target.family == 4 ? 32 : 128};
    const struct interface *interface = link_locate(link, &host, "");
    const struct element key = {.address = former->name.address, .pool = former->name.target};
    struct element element = key;

    if (link_is_own_address(link, &former->target)) {
        element.set = SET_FORMER_OWN;
        elements_add(out, &element);
    } else if (interface != NULL) {
        element.set = SET_FORMER_HOSTS;
        element.target = former->target;
        elements_add(out, &element);
        element = key;
        element.set = SET_FORMER_DEVICES;
        element.slot = (uint32_t)interface->index;
        elements_add(out, &element);
    }
}

void formers_doubt(struct formers *formers)
{
    struct former *former = NULL;

    while ((former = next_former(formers, former)) != NULL) {
        former->is_new = true;
    }
    formers->n_new = formers->table.n_entries;
}

void formers_take_due(struct formers *formers, const struct link *link, int64_t now_s,
                      struct elements *out)
{
    struct former *former = NULL;

    while ((former = next_former(formers, former)) != NULL) {
        if (former->is_new || (former->is_used && now_s >= former->renew_s)) {
            former->is_new = false;
            former->renew_s = now_s + RENEW_S;
            add_elements(former, link, out);
        }
    }
    formers->n_new = 0;
}

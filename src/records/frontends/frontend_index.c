#include "records/frontends/frontend_index.h"

#include "base/buffer.h"

#include <stdlib.h>

/* A large record counts as one more (store_tx_count()) for each so many bytes. */
#define RECORD_SIZE_USUAL 2048

struct match {
    struct frontend_key key; /* First, for frontend_key_compare(). */
    uint64_t stamp;
};

struct search {
    struct store_tx *tx;
    struct buffer matches; /* Of struct match. */
};

static int add_match(void *data, const void *row, struct error *error)
{
    const struct kind_version *version = row;
    struct search *search = data;
    struct match match;

    if (version->name == NULL) {
        return error_set(error, ERROR_CORRUPT, "The listen address of row %lld isn't a text",
                         (long long)version->id);
    }
    match.key = frontend_key_of(version->id, version->name);
    match.stamp = version->stamp;
    buffer_append(&search->matches, &match, sizeof match);
    return buffer_failed(&search->matches)
               ? error_no_memory(error)
               : store_tx_count(search->tx, 1 + version->size / RECORD_SIZE_USUAL, error);
}

/* The index has the order of texts, in which 10.0.0.10 comes before 10.0.0.9. */
static int sort(struct search *search, struct frontend_versions *ret_found, struct error *error)
{
    struct match *matches = (struct match *)(void *)search->matches.data;
    size_t n = search->matches.size / sizeof *matches;
    struct frontend_version *versions = arena_calloc(search->tx->arena, n, sizeof *versions);

    if (versions == NULL) {
        return error_no_memory(error);
    }
    if (n > 1) {
        qsort(matches, n, sizeof *matches, frontend_key_compare);
    }
    for (size_t i = 0; i < n; i++) {
        versions[i] = (struct frontend_version){.id = matches[i].key.id, .stamp = matches[i].stamp};
    }
    *ret_found = (struct frontend_versions){.versions = versions, .n_versions = n};
    return ERROR_NONE;
}

int frontend_index_find(struct store_tx *tx, enum record_kind kind, int64_t network_id,
                        const struct ip *address, struct frontend_versions *ret_found,
                        struct error *error)
{
    struct search search = {.tx = tx};
    int rv = mapper_kind_each_version(tx->db, record_entity(kind), network_id,
                                      address != NULL ? IP_TEXT(address) : NULL, add_match, &search,
                                      error);

    if (rv == ERROR_NONE) {
        rv = sort(&search, ret_found, error);
    }
    buffer_close(&search.matches);
    return rv;
}

int frontend_index_get(struct store_tx *tx, enum record_kind kind, int64_t id,
                       struct frontend_version *ret_version, struct error *error)
{
    struct frontend_version version = {.id = id};
    int rv = mapper_kind_get_stamp(tx->db, record_entity(kind), id, &version.stamp, error);

    if (rv == ERROR_NONE) {
        *ret_version = version;
    }
    return rv;
}

int frontend_index_count(struct store_tx *tx, int64_t network_id, size_t max, size_t *ret_count,
                         struct error *error)
{
    size_t n = 0;

    for (enum record_kind kind = 0; kind < RECORD_N_KINDS && n < max; kind++) {
        size_t count = 0;
        int rv =
            record_kind_is_stored_frontend(tx, kind)
                ? mapper_kind_count(tx->db, record_entity(kind), network_id, max - n, &count, error)
                : ERROR_NONE;

        if (rv != ERROR_NONE) {
            return rv;
        }
        n += count;
    }
    *ret_count = n;
    return ERROR_NONE;
}

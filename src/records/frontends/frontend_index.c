#include "records/frontends/frontend_index.h"

#include "base/buffer.h"
#include "base/crc32.h"
#include "db/copy.h"

#include <stdlib.h>

/* A large record counts as one more (store_tx_count()) for each so many bytes. */
#define RECORD_SIZE_USUAL 2048

/* The first columns of a version (mapper/kind.h). The stamp covers those from the address on. */
enum { COLUMN_ID, COLUMN_REVISION, COLUMN_ADDRESS };

struct match {
    struct frontend_key key; /* First, for frontend_key_compare(). */
    uint64_t stamp;
};

struct search {
    struct store_tx *tx;
    struct buffer matches; /* Of struct match. */
};

/* Returns the stamp of ROW, and the bytes of its texts. */
static uint64_t stamp_of(const struct db_value *row, size_t n_columns, size_t *ret_size)
{
    const struct db_value *revision = &row[COLUMN_REVISION];
    uint32_t crc = 0;

    *ret_size = 0;
    for (size_t i = COLUMN_ADDRESS; i < n_columns; i++) {
        if (row[i].type == DB_TEXT) {
            /* With the NUL, which separates the columns. */
            crc = crc32_add(crc, row[i].bytes.data, row[i].bytes.size + 1);
            *ret_size += row[i].bytes.size;
        } else if (row[i].type == DB_INTEGER) {
            crc = crc32_add(crc, &row[i].integer, sizeof row[i].integer);
        }
    }
    return (revision->type == DB_INTEGER ? (uint64_t)revision->integer << 32 : 0) | crc;
}

static int add_match(void *data, const struct db_value *row, size_t n_columns, struct error *error)
{
    struct search *search = data;
    struct match match;
    size_t size;

    if (row[COLUMN_ADDRESS].type != DB_TEXT) {
        return error_set(error, ERROR_CORRUPT, "The listen address of row %lld isn't a text",
                         (long long)row[COLUMN_ID].integer);
    }
    match.key = frontend_key_of(row[COLUMN_ID].integer, row[COLUMN_ADDRESS].bytes.data);
    match.stamp = stamp_of(row, n_columns, &size);
    buffer_append(&search->matches, &match, sizeof match);
    return buffer_failed(&search->matches)
               ? error_no_memory(error)
               : store_tx_count(search->tx, 1 + size / RECORD_SIZE_USUAL, error);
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
    const struct db_copy_reader reader = {.data = &search, .row = add_match};
    const struct db_stmt *stmt = record_entity(kind)->versions;
    struct db_value params[2] = {db_integer(network_id)};
    char text[IP_TEXT_SIZE];
    int rv;

    if (address != NULL) {
        ip_format(address, text);
        params[1] = db_text(text);
        stmt = record_entity(kind)->version;
    }
    rv = db_copy_query_each(tx->db, stmt, params, &reader, error);
    if (rv == ERROR_NONE) {
        rv = sort(&search, ret_found, error);
    }
    buffer_close(&search.matches);
    return rv;
}

static int set_stamp(void *data, const struct db_value *row, size_t n_columns, struct error *error)
{
    struct frontend_version *version = data;
    size_t size;

    (void)error;
    version->stamp = stamp_of(row, n_columns, &size);
    return ERROR_NONE;
}

int frontend_index_get(struct store_tx *tx, enum record_kind kind, int64_t id,
                       struct frontend_version *ret_version, struct error *error)
{
    struct frontend_version version = {.id = id};
    const struct db_copy_reader reader = {.data = &version, .row = set_stamp};
    const struct db_value param = db_integer(id);
    int rv = db_copy_query_each(tx->db, record_entity(kind)->version_by_id, &param, &reader, error);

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
        const struct db_value params[] = {db_integer(network_id), db_integer((int64_t)(max - n))};
        struct db_rows rows;
        int rv;

        if (!record_kind_is_stored_frontend(tx, kind)) {
            continue;
        }
        rv = db_query(tx->db, record_entity(kind)->count, params, tx->arena, &rows, error);
        if (rv != ERROR_NONE) {
            return rv;
        }
        n += (size_t)rows.values[0].integer;
    }
    *ret_count = n;
    return ERROR_NONE;
}

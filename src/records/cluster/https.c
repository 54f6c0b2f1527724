#include "records/cluster/https.h"

#include "rules/records/server_config.h"
#include "store/schema.h"
#include "tunnel/client_address.h"

#include <assert.h>
#include <string.h>

#define SHARED_ADDRESS                                                                             \
    "coalesce((SELECT CAST(value AS TEXT) FROM config WHERE key = '" SERVER_CONFIG_CORE_ADDRESS    \
    "'), '')"

int store_https_load(struct store_tx *tx, uint64_t member_id, struct https_settings *ret_settings,
                     struct error *error)
{
    static const struct db_stmt load = {
        "https.load",
        "SELECT coalesce((SELECT CAST(address AS TEXT) FROM https_addresses WHERE member_id = ?1),"
        " ''), " SHARED_ADDRESS ", coalesce(certificate, ''), coalesce(key, ''),"
        " coalesce(fingerprint, '') FROM (SELECT 1) LEFT JOIN store_https_key",
        1, 5};
    static const struct db_stmt load_older = {"https.load_older",
                                              "SELECT '', " SHARED_ADDRESS ", '', '', ''", 0, 5};
    const struct db_value id = db_integer((int64_t)member_id);
    struct db_rows rows;
    int rv = db_query(tx->db, tx->schema < SCHEMA_WITH_HTTPS ? &load_older : &load, &id, tx->arena,
                      &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    assert(rows.n_rows == 1);
    *ret_settings = (struct https_settings){.address = rows.values[0].bytes.data,
                                            .shared_address = rows.values[1].bytes.data,
                                            .certificate = rows.values[2].bytes.data,
                                            .key = rows.values[3].bytes.data,
                                            .fingerprint = rows.values[4].bytes.data};
    return ERROR_NONE;
}

int store_https_read_ends(struct store_tx *tx, struct https_ends *ret_ends, struct error *error)
{
    static const struct db_stmt read = {
        "https.read_ends",
        "SELECT coalesce((SELECT CAST(certificate AS TEXT) FROM store_https_key), ''),"
        " CAST(coalesce(min(expires_at), 0) AS INTEGER) FROM client_certificates"
        " WHERE operation_id = ''",
        0, 2};
    struct db_rows rows;
    int rv;

    *ret_ends = (struct https_ends){0};
    if (tx->schema < SCHEMA_WITH_HTTPS) {
        return ERROR_NONE;
    }
    rv = db_query(tx->db, &read, NULL, tx->arena, &rows, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    ret_ends->client_s = rows.values[1].integer;
    return rows.values[0].bytes.size == 0
               ? ERROR_NONE
               : server_certificate_read_end(rows.values[0].bytes.data, &ret_ends->server_s, error);
}

int store_https_set_certificate(struct store_tx *tx, const struct server_pem *pem,
                                struct error *error)
{
    static const struct db_stmt set = {
        "https.set_certificate", "INSERT OR REPLACE INTO store_https_key VALUES (1, ?1, ?2, ?3)", 3,
        0};
    const struct db_value params[] = {db_text(pem->certificate), db_text(pem->key),
                                      db_text(pem->fingerprint)};

    return db_exec(tx->db, &set, params, NULL, error);
}

int store_https_set_address(struct store_tx *tx, uint64_t member_id, const char *address,
                            struct error *error)
{
    static const struct db_stmt set = {
        "https.set_address", "INSERT OR REPLACE INTO https_addresses VALUES (?1, ?2)", 2, 0};
    static const struct db_stmt unset = {"https.unset_address",
                                         "DELETE FROM https_addresses WHERE member_id = ?1", 1, 0};
    const struct db_value params[] = {db_integer((int64_t)member_id), db_text(address)};
    struct https_settings settings;
    struct server_pem pem;
    int rv;

    /* The resolver would read the number as an IPv4 address. */
    if (address[0] != '\0' && address[strspn(address, "0123456789")] == '\0') {
        return error_set(error, ERROR_INVALID,
                         SERVER_CONFIG_CORE_ADDRESS ": a port needs a colon before it: \":%s\"",
                         address);
    }
    rv = db_exec(tx->db, address[0] == '\0' ? &unset : &set, params, NULL, error);
    if (rv == ERROR_NONE) {
        rv = store_https_load(tx, member_id, &settings, error);
    }
    if (rv != ERROR_NONE || address[0] == '\0' || settings.fingerprint[0] != '\0') {
        return rv;
    }
    rv = server_certificate_make(tx->arena, &pem, error);
    return rv != ERROR_NONE ? rv : store_https_set_certificate(tx, &pem, error);
}

/* Adds the addresses of one member. CONTACT has room for ADDRESS_LIST_MAX more. */
static int add_addresses(struct https_contact *contact, const char *setting,
                         const char *cluster_address, struct arena *arena, struct error *error)
{
    char address[CLIENT_ADDRESS_SIZE];
    struct client_addresses found;

    if (!client_address_complete(setting, address) ||
        client_address_overlaps(address, cluster_address)) {
        return ERROR_NONE;
    }
    client_address_expand(address, cluster_address, &found);
    for (size_t i = 0; i < found.n_items; i++) {
        const char *copy = arena_strdup(arena, found.items[i]);

        if (copy == NULL) {
            return error_no_memory(error);
        }
        contact->addresses[contact->n_addresses++] = copy;
    }
    return ERROR_NONE;
}

int store_https_contact(struct store_tx *tx, struct https_contact *ret_contact, struct error *error)
{
    static const struct db_stmt list = {
        "https.contact",
        "SELECT CAST(a.address AS TEXT), coalesce(CAST(m.address AS TEXT), ''), k.fingerprint"
        " FROM https_addresses AS a JOIN store_https_key AS k"
        " LEFT JOIN cluster_members AS m ON m.id = a.member_id ORDER BY a.member_id",
        0, 3};
    struct https_contact contact = {.fingerprint = ""};
    struct db_rows rows = {0};
    int rv = tx->schema < SCHEMA_WITH_HTTPS
                 ? ERROR_NONE
                 : db_query(tx->db, &list, NULL, tx->arena, &rows, error);

    if (rv == ERROR_NONE && rows.n_rows > 0) {
        contact.fingerprint = rows.values[2].bytes.data;
        contact.addresses =
            arena_calloc(tx->arena, rows.n_rows * ADDRESS_LIST_MAX, sizeof *contact.addresses);
        if (contact.addresses == NULL) {
            return error_no_memory(error);
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows; i++) {
        const struct db_value *row = &rows.values[i * rows.n_columns];

        rv = add_addresses(&contact, row[0].bytes.data, row[1].bytes.data, tx->arena, error);
    }
    if (rv == ERROR_NONE) {
        *ret_contact = contact;
    }
    return rv;
}

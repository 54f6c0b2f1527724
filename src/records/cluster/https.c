#include "records/cluster/https.h"

#include "entity/https.mapper.h"
#include "entity/https.queries.h"
#include "rules/records/server_config.h"
#include "store/schema.h"
#include "tunnel/client_address.h"

#include <string.h>

int store_https_load(struct store_tx *tx, uint64_t member_id, struct https_settings *ret_settings,
                     struct error *error)
{
    struct https_row row;
    int rv = query_https_load(tx->db, (int64_t)member_id, tx->arena, &row, error);

    if (rv == ERROR_NONE) {
        *ret_settings = (struct https_settings){.address = row.address,
                                                .shared_address = row.shared_address,
                                                .certificate = row.certificate,
                                                .key = row.key,
                                                .fingerprint = row.fingerprint};
    }
    return rv;
}

int store_https_read_ends(struct store_tx *tx, struct https_ends *ret_ends, struct error *error)
{
    struct https_ends_row row = {.certificate = ""};
    int rv = tx->db->schema < SCHEMA_WITH_HTTPS
                 ? ERROR_NONE
                 : query_https_read_ends(tx->db, tx->arena, &row, error);

    *ret_ends = (struct https_ends){.client_s = row.client_s};
    return row.certificate[0] == '\0'
               ? rv
               : server_certificate_read_end(row.certificate, &ret_ends->server_s, error);
}

int store_https_set_certificate(struct store_tx *tx, const struct server_pem *pem,
                                struct error *error)
{
    return query_https_set_certificate(tx->db, pem->certificate, pem->key, pem->fingerprint, NULL,
                                       error);
}

int store_https_set_address(struct store_tx *tx, uint64_t member_id, const char *address,
                            struct error *error)
{
    const struct https_address row = {(int64_t)member_id, address};
    struct https_settings settings;
    struct server_pem pem;
    int rv;

    /* The resolver would read the number as an IPv4 address. */
    if (address[0] != '\0' && address[strspn(address, "0123456789")] == '\0') {
        return error_set(error, ERROR_INVALID,
                         SERVER_CONFIG_CORE_ADDRESS ": a port needs a colon before it: \":%s\"",
                         address);
    }
    rv = address[0] == '\0'
             ? https_address_delete_many_by_member_id(tx->db, row.member_id, NULL, error)
             : https_address_create_or_replace(tx->db, &row, error);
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
    struct https_contact contact = {.fingerprint = ""};
    struct https_listener_list rows = {0};
    int rv = tx->db->schema < SCHEMA_WITH_HTTPS
                 ? ERROR_NONE
                 : query_https_contact(tx->db, tx->arena, &rows, error);

    if (rv == ERROR_NONE && rows.n_objects > 0) {
        contact.fingerprint = rows.objects[0].fingerprint;
        contact.addresses =
            arena_calloc(tx->arena, rows.n_objects * ADDRESS_LIST_MAX, sizeof *contact.addresses);
        if (contact.addresses == NULL) {
            return error_no_memory(error);
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_objects; i++) {
        const struct https_listener *row = &rows.objects[i];

        rv = add_addresses(&contact, row->address, row->cluster_address, tx->arena, error);
    }
    if (rv == ERROR_NONE) {
        *ret_contact = contact;
    }
    return rv;
}

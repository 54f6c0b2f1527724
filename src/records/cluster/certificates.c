#include "records/cluster/certificates.h"

#include "entity/client_certificate.mapper.h"
#include "entity/client_certificate.queries.h"
#include "entity/project.mapper.h"
#include "records/cluster/server.h"
#include "rules/records/server_config.h"
#include "rules/text.h"
#include "store/schema.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

/* The last group of a UUID. It is the issuer of a token, which has no column for that. */
#define ISSUER_OFFSET 24
#define ISSUER_DIGITS 12

static struct store_certificate_request *from_base(struct store_request *base)
{
    return (struct store_certificate_request *)base;
}

static bool is_token(const struct client_certificate *row)
{
    return row->operation_id[0] != '\0';
}

static bool has_expired(const struct client_certificate *row, int64_t now_s)
{
    return row->expires_at != 0 && row->expires_at <= now_s;
}

/* -- Reading --------------------------------------------------------------- */

int store_rights_read(struct db_tx *tx, const char *fingerprint, int64_t now_s, struct arena *arena,
                      const struct rights **ret_rights, struct error *error)
{
    const char **projects = NULL;
    struct certificate_rights row;
    struct rights *rights;
    bool found;
    int rv =
        query_client_certificate_get_rights(tx, fingerprint, now_s, arena, &row, &found, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!found) {
        *ret_rights = &rights_none;
        return ERROR_NONE;
    }
    rights = arena_calloc(arena, 1, sizeof *rights);
    if (rights == NULL) {
        return error_no_memory(error);
    }
    rights->type = rights_type_parse(row.type);
    rights->is_restricted = row.is_restricted;
    rights->name = row.name;
    rights->expires_at = row.expires_at;
    if (rights->is_restricted) {
        rv = query_client_certificate_get_projects(tx, row.id, arena, &projects,
                                                   &rights->n_projects, error);
        rights->projects = projects;
    }
    if (rv == ERROR_NONE) {
        *ret_rights = rights;
    }
    return rv;
}

/* Sets the outputs of R to the N_ROWS at ROWS. */
static int return_rows(struct store_certificate_request *r, struct store_tx *tx,
                       const struct client_certificate *rows, size_t n_rows, struct error *error)
{
    struct store_certificate *found = arena_calloc(tx->arena, n_rows, sizeof *found);
    int rv = found == NULL ? error_no_memory(error) : ERROR_NONE;

    for (size_t i = 0; found != NULL && rv == ERROR_NONE && i < n_rows; i++) {
        const struct client_certificate *row = &rows[i];
        struct certificate_record *record = &found[i].record;

        found[i].row = *row;
        *record = (struct certificate_record){.name = row->name,
                                              .type = row->type,
                                              .restricted = row->restricted,
                                              .certificate = row->certificate,
                                              .description = row->description,
                                              .fingerprint = is_token(row) ? "" : row->fingerprint};
        rv = query_client_certificate_get_projects(tx->db, row->id, tx->arena, &record->projects,
                                                   &record->n_projects, error);
    }
    r->found = found;
    r->n_found = n_rows;
    return rv;
}

static int list(struct store_certificate_request *r, struct store_tx *tx, bool wants_tokens,
                struct error *error)
{
    struct client_certificate_list all = {0};
    size_t n = 0;
    int rv = tx->db->schema < SCHEMA_WITH_RIGHTS
                 ? ERROR_NONE
                 : client_certificate_get_many(tx->db, NULL, 0, tx->arena, &all, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    for (size_t i = 0; i < all.n_objects; i++) {
        const struct client_certificate *row = &all.objects[i];

        if (wants_tokens ? is_token(row) && !has_expired(row, r->now_s) : !is_token(row)) {
            all.objects[n++] = *row;
        }
    }
    return return_rows(r, tx, all.objects, n, error);
}

int store_certificate_list(struct store_request *request, struct store_tx *tx, struct error *error)
{
    return list(from_base(request), tx, false, error);
}

int store_certificate_get(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_certificate_request *r = from_base(request);
    struct client_certificate row;
    const char **found;
    size_t n_found;
    int rv = query_client_certificate_find(tx->db, r->prefix, tx->arena, &found, &n_found, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (n_found == 0) {
        return error_set(error, ERROR_NOT_FOUND, "Certificate not found");
    }
    if (n_found > 1) {
        return error_set(error, ERROR_INVALID,
                         "More than one certificate matches: give more digits of the fingerprint");
    }
    rv = client_certificate_get_one(tx->db, found[0], tx->arena, &row, error);
    return rv != ERROR_NONE ? rv : return_rows(r, tx, &row, 1, error);
}

/* -- Writing --------------------------------------------------------------- */

static int write_projects(struct store_tx *tx, int64_t id, const struct certificate_record *record,
                          struct error *error)
{
    int rv = query_client_certificate_delete_projects(tx->db, id, error);

    for (size_t i = 0; rv == ERROR_NONE && i < record->n_projects; i++) {
        int64_t project;

        rv = project_id(tx->db, record->projects[i], &project, error);
        if (rv == ERROR_NOT_FOUND) {
            error_set(error, ERROR_NOT_FOUND, "Project %s not found",
                      TEXT_QUOTED(record->projects[i]));
            return error_in_field(error, "projects[%zu]", i);
        }
        if (rv == ERROR_NONE) {
            rv = query_client_certificate_add_project(tx->db, id, project, error);
        }
    }
    return rv;
}

static int check_room(struct store_tx *tx, bool is_for_token, struct error *error)
{
    const int max = is_for_token ? CERTIFICATE_TOKENS_MAX : CERTIFICATES_MAX;
    int64_t count;
    int rv = query_client_certificate_count(tx->db, is_for_token, &count, error);

    if (rv == ERROR_NONE && count >= max) {
        rv = error_set(error, ERROR_INVALID, "There are %d %s already: remove one first", max,
                       is_for_token ? "tokens for certificates" : "trusted certificates");
    }
    return rv;
}

/* RECORD may be NULL. */
static struct certificate_grant grant_of(const struct certificate_record *record)
{
    if (record == NULL) {
        return (struct certificate_grant){
            .client = "", .type = "", .description = "", .fingerprint = ""};
    }
    return (struct certificate_grant){.client = record->name,
                                      .type = record->type,
                                      .restricted = record->restricted,
                                      .projects = record->projects,
                                      .n_projects = record->n_projects,
                                      .description = record->description,
                                      .fingerprint = ""};
}

/* Tells the history who got or lost which rights. BEFORE or AFTER may be NULL. ACTION is that of the
 * request's event. */
static int log_rights(struct store_tx *tx, const char *action, const struct client_certificate *row,
                      const struct certificate_record *before,
                      const struct certificate_record *after, struct error *error)
{
    struct certificate_grant former = grant_of(before);
    struct certificate_grant grant = grant_of(after);
    char source[sizeof "/1.0/certificates/" + CERTIFICATE_FINGERPRINT_SIZE];
    const struct change change = {.type = CHANGE_UNWATCHED,
                                  .project = action,
                                  .name = source,
                                  .json = &certificate_grant_json,
                                  .former = &former,
                                  .object = &grant};

    snprintf(source, sizeof source, "/1.0/certificates%s%s", is_token(row) ? "" : "/",
             is_token(row) ? "" : row->fingerprint);
    if (before != NULL && after != NULL) {
        former.fingerprint = before->fingerprint;
        grant.fingerprint = row->fingerprint;
    }
    return store_tx_log(tx, &change, error);
}

/* Checks RECORD, and stores it with the other fields of ROW. FORMER is what the row has now; NULL: it
 * is new. */
static int write_row(struct store_tx *tx, const struct store_certificate *former,
                     const struct certificate_record *record, struct client_certificate *row,
                     struct error *error)
{
    const bool is_update = former != NULL && !is_token(&former->row);
    const char *action = is_update       ? "certificate-updated"
                         : is_token(row) ? "certificate-token-created"
                                         : "certificate-created";
    int rv;

    assert(record != NULL);
    rv = certificate_validate(record, error);
    row->name = record->name;
    row->type = record->type;
    row->restricted = record->restricted;
    row->description = record->description;
    if (rv == ERROR_NONE) {
        rv = log_rights(tx, action, row, is_update ? &former->record : NULL, record, error);
    }
    if (rv == ERROR_NONE) {
        rv = former == NULL
                 ? client_certificate_create(tx->db, row, &row->id, error)
                 : client_certificate_update(tx->db, former->row.fingerprint, row, error);
    }
    if (rv == ERROR_CONFLICT) {
        error_set(error, ERROR_CONFLICT, "Certificate already in trust store");
        return error_in_field(error, "certificate");
    }
    return rv != ERROR_NONE ? rv : write_projects(tx, row->id, record, error);
}

/* Puts the certificate of R into ROW. */
static int take_certificate(const struct store_certificate_request *r, bool may_have_expired,
                            struct client_certificate *row, struct error *error)
{
    if (r->certificate.pem == NULL) {
        error_set(error, ERROR_INVALID, "certificate: missing");
        return error_in_field(error, "certificate");
    }
    if (!may_have_expired && r->certificate.expires_at <= r->now_s) {
        error_set(error, ERROR_INVALID, "certificate: it has expired");
        return error_in_field(error, "certificate");
    }
    row->fingerprint = r->certificate.fingerprint;
    row->certificate = r->certificate.pem;
    row->expires_at = r->certificate.expires_at;
    row->operation_id = "";
    return ERROR_NONE;
}

static int use_token(struct store_certificate_request *r, struct store_tx *tx, struct error *error)
{
    struct client_certificate row;
    int rv = client_certificate_get_one(tx->db, r->certificate.fingerprint, tx->arena, &row, error);

    if (rv != ERROR_NOT_FOUND) {
        return rv != ERROR_NONE ? rv : error_set(error, ERROR_INVALID, "Client is already trusted");
    }
    error_clear(error);
    rv = client_certificate_get_one(tx->db, r->token_hash, tx->arena, &row, error);
    if (rv == ERROR_NOT_FOUND || (rv == ERROR_NONE && !is_token(&row))) {
        return error_set(error, ERROR_FORBIDDEN, "No matching certificate add operation found");
    }
    if (rv == ERROR_NONE && has_expired(&row, r->now_s)) {
        return error_set(error, ERROR_FORBIDDEN, "Token has expired");
    }
    if (rv == ERROR_NONE) {
        rv = return_rows(r, tx, &row, 1, error);
    }
    if (rv == ERROR_NONE) {
        rv = take_certificate(r, false, &row, error);
    }
    if (rv == ERROR_NONE) {
        rv = check_room(tx, false, error);
    }
    return rv != ERROR_NONE ? rv : write_row(tx, r->found, &r->found->record, &row, error);
}

static int create(struct store_certificate_request *r, struct store_tx *tx, bool may_have_expired,
                  struct error *error)
{
    struct client_certificate row = {.operation_id = "", .created_at = r->now_s};
    int rv = take_certificate(r, may_have_expired, &row, error);

    if (rv == ERROR_NONE) {
        rv = check_room(tx, false, error);
    }
    return rv != ERROR_NONE ? rv : write_row(tx, NULL, &r->body, &row, error);
}

int store_certificate_create(struct store_request *request, struct store_tx *tx,
                             struct error *error)
{
    struct store_certificate_request *r = from_base(request);

    request->result = r->certificate.fingerprint;
    if (r->token_hash != NULL) {
        return use_token(r, tx, error);
    }
    return rights_are_all(tx->rights) ? create(r, tx, false, error)
                                      : error_set(error, ERROR_FORBIDDEN, "not authorized");
}

static int delete_row(struct store_tx *tx, const struct store_certificate *found,
                      struct error *error)
{
    const struct client_certificate *row = &found->row;
    int rv = log_rights(tx, is_token(row) ? "certificate-token-revoked" : "certificate-deleted",
                        row, &found->record, NULL, error);

    return rv != ERROR_NONE
               ? rv
               : client_certificate_delete_by_fingerprint(tx->db, row->fingerprint, error);
}

static bool is_administrator(const struct client_certificate *row)
{
    return rights_type_parse(row->type) == RIGHTS_CLIENT && !row->restricted;
}

/* Deletes the unused tokens that ISSUER has made, because it could come back through them. */
static int revoke_issued(struct store_tx *tx, const struct client_certificate *issuer,
                         int64_t now_s, struct error *error)
{
    struct store_certificate_request tokens = {.now_s = now_s};
    char digits[ISSUER_DIGITS + 1];
    int rv = list(&tokens, tx, true, error);

    snprintf(digits, sizeof digits, "%.*s", ISSUER_DIGITS, issuer->fingerprint);
    for (size_t i = 0; rv == ERROR_NONE && i < tokens.n_found; i++) {
        const char *id = tokens.found[i].row.operation_id;

        if (strlen(id) > ISSUER_OFFSET && strcmp(id + ISSUER_OFFSET, digits) == 0) {
            rv = delete_row(tx, &tokens.found[i], error);
        }
    }
    if (rv == ERROR_NONE) {
        rv = query_cluster_token_delete_by_issuer(tx->db, ISSUER_OFFSET + 1, digits, NULL, error);
    }
    return rv;
}

int store_certificate_update(struct store_request *request, struct store_tx *tx,
                             struct error *error)
{
    struct store_certificate_request *r = from_base(request);
    const struct json_change change = {.type = &certificate_record_json,
                                       .object = &r->body,
                                       .given = r->given,
                                       .is_patch = r->patch};
    struct store_certificate changed;
    int rv = store_certificate_get(request, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    changed = *r->found;
    rv = json_type_merge(&certificate_record_json, &change, tx->arena, &changed.record, error);
    if (rv == ERROR_NONE && r->certificate.pem != NULL) {
        const bool is_same = strcmp(r->certificate.fingerprint, changed.row.fingerprint) == 0;

        rv = take_certificate(r, is_same, &changed.row, error);
    }
    request->result = changed.row.fingerprint;
    if (rv == ERROR_NONE) {
        rv = write_row(tx, r->found, &changed.record, &changed.row, error);
    }
    if (rv == ERROR_NONE && is_administrator(&r->found->row) &&
        (!is_administrator(&changed.row) ||
         strcmp(changed.row.fingerprint, r->found->row.fingerprint) != 0)) {
        rv = revoke_issued(tx, &r->found->row, r->now_s, error);
    }
    return rv;
}

int store_certificate_restore(struct store_request *request, struct store_tx *tx,
                              struct error *error)
{
    struct store_certificate_request *r = from_base(request);
    int rv = store_certificate_get(request, tx, error);

    if (rv != ERROR_NOT_FOUND) {
        return rv != ERROR_NONE ? rv : store_certificate_update(request, tx, error);
    }
    error_clear(error);
    request->result = r->certificate.fingerprint;
    return create(r, tx, true, error);
}

int store_certificate_delete(struct store_request *request, struct store_tx *tx,
                             struct error *error)
{
    const struct store_certificate_request *r = from_base(request);
    int rv = store_certificate_get(request, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    request->result = r->found->row.fingerprint;
    rv = delete_row(tx, r->found, error);
    return rv != ERROR_NONE ? rv : revoke_issued(tx, &r->found->row, r->now_s, error);
}

/* -- Tokens ---------------------------------------------------------------- */

void store_certificate_mark_token(char *operation_id, const char *fingerprint)
{
    assert(strlen(operation_id) == ISSUER_OFFSET + ISSUER_DIGITS);
    if (fingerprint != NULL) {
        memcpy(operation_id + ISSUER_OFFSET, fingerprint, strnlen(fingerprint, ISSUER_DIGITS));
    }
}

static int set_expiry(struct store_tx *tx, struct client_certificate *token, struct error *error)
{
    struct string_map config;
    const char *span;
    int rv = store_server_load(tx, &config, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    span = string_map_get_or_empty(&config, SERVER_CONFIG_REMOTE_TOKEN_EXPIRY);
    return span[0] == '\0'
               ? ERROR_NONE
               : server_config_expiry(span, token->created_at, &token->expires_at, error);
}

int store_certificate_token_create(struct store_request *request, struct store_tx *tx,
                                   struct error *error)
{
    struct store_certificate_request *r = from_base(request);
    struct client_certificate token = {.fingerprint = r->token_hash,
                                       .operation_id = r->operation_id,
                                       .created_at = r->now_s,
                                       .certificate = ""};
    int rv = set_expiry(tx, &token, error);

    if (rv == ERROR_NONE) {
        rv = query_client_certificate_delete_expired_tokens(tx->db, r->now_s, error);
    }
    if (rv == ERROR_NONE) {
        rv = check_room(tx, true, error);
    }
    if (rv == ERROR_NONE) {
        rv = write_row(tx, NULL, &r->body, &token, error);
    }
    return rv != ERROR_NONE ? rv : return_rows(r, tx, &token, 1, error);
}

int store_certificate_token_list(struct store_request *request, struct store_tx *tx,
                                 struct error *error)
{
    return list(from_base(request), tx, true, error);
}

int store_certificate_token_delete(struct store_request *request, struct store_tx *tx,
                                   struct error *error)
{
    struct store_certificate_request *r = from_base(request);
    int rv = list(r, tx, true, error);

    for (size_t i = 0; rv == ERROR_NONE && i < r->n_found; i++) {
        if (strcmp(r->found[i].row.operation_id, r->operation_id) == 0) {
            return delete_row(tx, &r->found[i], error);
        }
    }
    return rv != ERROR_NONE ? rv : error_set(error, ERROR_NOT_FOUND, "Operation not found");
}

/* certificates.c - /1.0/certificates, and certificates in transactions. */
#include "api/records/collection.h"

#include "api/records/record_op.h"
#include "api/url.h"
#include "base/clock.h"
#include "entity/client_certificate.mapper.h"
#include "records/cluster/certificates.h"
#include "rules/records/body.h"
#include "rules/records/project.h"

#include <string.h>

struct certificate_call {
    struct store_certificate_request request;
    char token_hash[CERTIFICATE_FINGERPRINT_SIZE];
};

static struct store_request *new_request(const struct record_op *op, struct arena *arena)
{
    struct certificate_call *c = arena_calloc(arena, 1, sizeof *c);

    if (c == NULL) {
        return NULL;
    }
    c->request.prefix = op->ref.name;
    c->request.patch = op->type == RECORD_OP_PATCH;
    c->request.now_s = clock_wall_s();
    return &c->request.base;
}

static int read_certificate(struct store_certificate_request *r, struct arena *arena,
                            struct error *error)
{
    return r->body.certificate[0] == '\0'
               ? ERROR_NONE
               : certificate_read_text(r->body.certificate, arena, &r->certificate, error);
}

static int read_body(struct store_request *request, struct http_request *http, struct error *error)
{
    struct certificate_call *c = (struct certificate_call *)request;
    struct store_certificate_request *r = &c->request;
    struct certificate_wish wish = {.trust_token = ""};
    int rv = body_read(&certificate_record_json, http->body, http->body_size, &http->arena,
                       &r->body, &r->given, error);

    if (rv == ERROR_NONE && r->prefix == NULL) {
        rv = body_read(&certificate_wish_json, http->body, http->body_size, &http->arena, &wish,
                       NULL, error);
    }
    if (rv == ERROR_NONE && wish.trust_token[0] != '\0') {
        r->token_hash = c->token_hash;
        rv = certificate_read_token(wish.trust_token, c->token_hash, error);
    }
    return rv != ERROR_NONE ? rv : read_certificate(r, &http->arena, error);
}

static int read_record(struct store_request *request, json_t *record, struct arena *arena,
                       struct error *error)
{
    struct store_certificate_request *r = (struct store_certificate_request *)request;
    int rv = body_v2(record_entity(RECORD_CERTIFICATE), record, arena, &r->body, error);

    if (rv == ERROR_NONE) {
        rv = certificate_read_text(r->body.certificate, arena, &r->certificate, error);
    }
    if (rv == ERROR_NONE && strcmp(r->body.fingerprint, r->certificate.fingerprint) != 0) {
        error_set(error, ERROR_INVALID, "fingerprint: expected \"%s\", that of the certificate",
                  r->certificate.fingerprint);
        return error_in_field(error, "fingerprint");
    }
    return rv;
}

static const char *body_name(const struct store_request *request)
{
    return ((const struct store_certificate_request *)request)->certificate.fingerprint;
}

static bool has_additions(const struct store_request *request)
{
    return certificate_has_additions(&((const struct store_certificate_request *)request)->body);
}

static const struct certificate_record *record_at(const struct store_request *done, size_t i)
{
    return &((const struct store_certificate_request *)done)->found[i].record;
}

static size_t count(const struct store_request *done)
{
    return ((const struct store_certificate_request *)done)->n_found;
}

static void write_record(struct json_writer *w, const struct store_request *done, size_t i)
{
    certificate_record_to_json(w, record_at(done, i));
}

static void append_record_url(struct buffer *url, const struct store_request *done, size_t i)
{
    url_append(url, NULL, "/1.0/certificates/{}", record_at(done, i)->fingerprint);
}

static const struct filter_field fields[] = {{.members = &certificate_record_json}, {0}};

static int etag(const struct store_request *done, char out[ETAG_SIZE], struct error *error)
{
    struct buffer text = {0};
    struct json_writer w;
    int rv;

    json_writer_init(&w, &text, true);
    write_record(&w, done, 0);
    rv = etag_text(&text, out, error);
    buffer_close(&text);
    return rv;
}

static struct record_view view(const struct store_request *done)
{
    return (struct record_view){.object = record_at(done, 0),
                                .project = PROJECT_DEFAULT,
                                .n_config_rows = record_at(done, 0)->n_projects};
}

static int restore(struct store_request *request, struct store_tx *tx, struct warnings *warnings,
                   struct error *error)
{
    (void)warnings;
    return store_certificate_restore(request, tx, error);
}

const struct collection api_certificates = {
    .kind = RECORD_CERTIFICATE,
    .list = {"certificate_list", store_certificate_list, NULL},
    .get = {"certificate_get", store_certificate_get, NULL},
    .create = {"certificate_create", store_certificate_create, "certificate-created"},
    .update = {"certificate_update", store_certificate_update, "certificate-updated"},
    .delete = {"certificate_delete", store_certificate_delete, "certificate-deleted"},
    .restore = restore,
    .new_request = new_request,
    .read_record = read_record,
    .body_name = body_name,
    .has_additions = has_additions,
    .view = view,
    .v1 = {.read_body = read_body,
           .count = count,
           .format = {fields, write_record, append_record_url},
           .etag = etag},
};

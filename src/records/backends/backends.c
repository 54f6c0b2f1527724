#include "records/backends/backends.h"

#include "records/cluster/certificates.h"
#include "rules/records/rights.h"
#include "rules/text.h"

#include <stdio.h>
#include <string.h>

static struct store_backend_request *from_base(struct store_request *base)
{
    return (struct store_backend_request *)base;
}

static int not_found(const struct store_backend_request *r, enum error_code code,
                     struct error *error)
{
    return error_set(error, code, "Backend %s not found", TEXT_QUOTED(r->name));
}

/* Sets the outputs of R from LB. */
static int show(struct store_backend_request *r, const struct network_load_balancer *lb,
                struct arena *arena, struct error *error)
{
    const struct network_load_balancer_backend *backend = backend_find(lb, r->name);

    if (backend == NULL) {
        return not_found(r, ERROR_NOT_FOUND, error);
    }
    r->load_balancer_id = lb->frontend.id;
    r->found = arena_calloc(arena, 1, sizeof *r->found);
    return r->found == NULL ? error_no_memory(error)
                            : backend_show(lb, backend, arena, r->found, error);
}

int store_backend_get(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_backend_request *r = from_base(request);
    int rv = store_frontend_get(request, tx, error);

    return rv != ERROR_NONE ? rv
                            : show(r, (const struct network_load_balancer *)r->frontend.record,
                                   tx->arena, error);
}

/* -- Certificates for registration ----------------------------------------- */

static bool is_registrant(const struct store_tx *tx)
{
    return tx->rights != NULL && tx->rights->type == RIGHTS_REGISTRATION;
}

static bool is_own(const struct store_backend_request *r,
                   const struct network_load_balancer_backend *backend)
{
    return backend->ttl > 0 && text_equal(backend->registered_by, r->fingerprint);
}

static int refuse_foreign(const struct store_backend_request *r, struct error *error)
{
    return error_set(error, ERROR_FORBIDDEN,
                     "This certificate hasn't registered backend %s, so it can't change it. "
                     "Choose another name, or have an administrator remove that backend",
                     TEXT_QUOTED(r->name));
}

/* Without this, a service that has got a new certificate could never renew its backend again. */
static int check_takeover(const struct store_backend_request *r, struct store_tx *tx,
                          const struct network_load_balancer_backend *old,
                          const struct network_load_balancer_backend *backend, struct error *error)
{
    const struct rights *of_old;
    int rv;

    if (r->write.is_patch || old->ttl == 0 || old->registered_by[0] == '\0' ||
        strcmp(old->target_address, backend->target_address) != 0 ||
        strcmp(old->target_port, backend->target_port) != 0) {
        return refuse_foreign(r, error);
    }
    rv = store_rights_read(tx->db, old->registered_by, r->now_s, tx->arena, &of_old, error);
    return rv == ERROR_NONE && of_old->type != RIGHTS_NONE ? refuse_foreign(r, error) : rv;
}

/* Makes BACKEND that of the client. OLD is what it was; NULL: it is new. */
static int claim(const struct store_backend_request *r, struct store_tx *tx,
                 const struct network_load_balancer_backend *old,
                 struct network_load_balancer_backend *backend, struct error *error)
{
    int rv =
        old == NULL || is_own(r, old) ? ERROR_NONE : check_takeover(r, tx, old, backend, error);

    if (rv == ERROR_NONE && backend->ttl == 0) {
        error_set(error, ERROR_FORBIDDEN, "ttl: a certificate for registration must give one");
        return error_in_field(error, "ttl");
    }
    backend->registered_by = r->fingerprint;
    return rv;
}

/* -- Writes ---------------------------------------------------------------- */

/* The checks name the fields of the load balancer, in which the backend has INDEX. */
static int locate_error(size_t index, struct error *error)
{
    char prefix[sizeof "backends[]." + 20];
    const size_t size = (size_t)snprintf(prefix, sizeof prefix, "backends[%zu].", index);

    if (strncmp(error->field, prefix, size) == 0) {
        memmove(error->field, error->field + size, strlen(error->field + size) + 1);
    } else if (strcmp(error->field, "network") != 0) {
        error->field[0] = '\0';
    }
    return (int)error->code;
}

static int check_and_replace(struct store_backend_request *r, struct store_tx *tx,
                             const struct stored_frontend *stored, struct frontend_record *record,
                             struct error *error)
{
    if (store_frontend_check_update(&r->frontend, tx, stored, record, error) != ERROR_NONE) {
        return locate_error((size_t)(backend_find(&record->lb, r->name) - record->lb.backends),
                            error);
    }
    target_cache_add(r->frontend.targets, record->kind, &record->frontend);
    return store_frontend_replace(tx, &stored->network, &stored->record, record, false, error);
}

int store_backend_put(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_backend_request *r = from_base(request);
    const struct network_load_balancer_backend *old;
    struct stored_frontend stored;
    struct frontend_record record;
    int rv = store_frontend_find_own(&r->frontend, tx, &stored, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    old = backend_find(&stored.record.lb, r->name);
    if (old == NULL && (r->write.is_patch || r->must_exist)) {
        return not_found(r, r->write.is_patch ? ERROR_NOT_FOUND : ERROR_PRECONDITION, error);
    }
    r->is_new = old == NULL;
    record = stored.record;
    rv = backend_put(&record.lb, &r->write, tx->arena, error);
    if (rv == ERROR_NONE && is_registrant(tx)) {
        rv = claim(r, tx, old, backend_find(&record.lb, r->name), error);
    }
    /* A write that changes nothing skips the checks of the record, because it stores nothing that they
     * could refuse. So renewals go on if the network's rules have changed since. */
    if (rv == ERROR_NONE && !frontend_record_equal(&stored.record, &record)) {
        rv = check_and_replace(r, tx, &stored, &record, error);
    }
    return rv != ERROR_NONE ? rv : show(r, &record.lb, tx->arena, error);
}

/* No rule demands a backend, so the remaining record needs no check. */
int store_backend_delete(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_backend_request *r = from_base(request);
    const struct network_load_balancer_backend *old;
    struct string_map names = {0};
    struct stored_frontend stored;
    struct frontend_record record;
    int rv = store_frontend_find_own(&r->frontend, tx, &stored, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    old = backend_find(&stored.record.lb, r->name);
    if (old == NULL) {
        return not_found(r, ERROR_NOT_FOUND, error);
    }
    if (is_registrant(tx) && !is_own(r, old)) {
        return refuse_foreign(r, error);
    }
    record = stored.record;
    rv = string_map_set(&names, tx->arena, r->name, "")
             ? backend_remove(&record.lb, &names, tx->arena, error)
             : error_no_memory(error);
    return rv != ERROR_NONE
               ? rv
               : store_frontend_replace(tx, &stored.network, &stored.record, &record, false, error);
}

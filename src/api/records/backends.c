#include "api/records/backends.h"

#include "base/clock.h"
#include "entity/network_frontend.mapper.h"
#include "records/backends/lease_table.h"
#include "rules/text.h"

#include <string.h>

static struct store_request *new_request(const struct record_op *op, struct arena *arena)
{
    struct store_backend_request *r = arena_calloc(arena, 1, sizeof *r);

    if (r == NULL) {
        return NULL;
    }
    r->frontend.kind = RECORD_LOAD_BALANCER;
    r->frontend.project = op->ref.project;
    r->frontend.network = op->ref.network;
    r->frontend.listen_address = op->ref.name;
    r->name = op->ref.backend;
    r->write.is_patch = op->type == RECORD_OP_PATCH;
    r->now_s = clock_wall_s();
    return &r->frontend.base;
}

static int read_record(struct store_request *request, json_t *record, struct arena *arena,
                       struct error *error)
{
    struct store_backend_request *r = (struct store_backend_request *)request;
    struct network_load_balancer_backend *backend = &r->write.body.backend;
    int rv = json_type_read(&backend_resource_v2_0_json, record, JSON_MODE_STRICT, arena,
                            &r->write.body, &r->write.given, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (backend->name[0] != '\0' && strcmp(backend->name, r->name) != 0) {
        error_set(error, ERROR_INVALID, "name: expected %s, the name of the backend, found %s",
                  TEXT_QUOTED(r->name), TEXT_QUOTED(backend->name));
        return error_in_field(error, "name");
    }
    backend->name = r->name;
    return ERROR_NONE;
}

static bool has_additions(const struct store_request *request)
{
    return ((const struct store_backend_request *)request)->write.body.backend.ttl > 0;
}

static struct record_view view(const struct store_request *done)
{
    const struct store_backend_request *r = (const struct store_backend_request *)done;

    return (struct record_view){
        .object = r->found, .project = r->frontend.own_project, .revision = r->found->revision};
}

const struct collection api_backends = {
    .kind = RECORD_LOAD_BALANCER,
    .get = {"backend_get", store_backend_get, NULL},
    .update = {"backend_put", store_backend_put, LOAD_BALANCER_UPDATED},
    .delete = {"backend_delete", store_backend_delete, LOAD_BALANCER_UPDATED},
    .new_request = new_request,
    .read_record = read_record,
    .has_additions = has_additions,
    .view = view,
};

bool backend_op_renews(const struct record_op *op)
{
    return op->ref.backend != NULL && op->type == RECORD_OP_UPDATE &&
           backend_write_renews(&backend_op_request(op)->write);
}

int backend_op_renew(const struct record_op *op, struct lease_table *leases, struct error *error)
{
    if (leases == NULL || op->collection->kind != RECORD_LOAD_BALANCER) {
        return ERROR_NONE;
    }
    if (op->type == RECORD_OP_RESTORE) {
        struct lease_group *group =
            lease_table_find(leases, ((const struct store_frontend_request *)op->request)->id);

        if (group != NULL) {
            lease_table_remove(leases, group);
        }
    } else if (backend_op_renews(op)) {
        const struct store_backend_request *r = backend_op_request(op);

        if (!lease_table_renew(leases, r->load_balancer_id, r->name, r->write.body.backend.ttl,
                               clock_monotonic_us())) {
            return error_no_memory(error);
        }
    }
    return ERROR_NONE;
}

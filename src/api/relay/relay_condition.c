/* relay_condition.c - checks If-Match and If-None-Match of a write in its transaction. */
#include "api/relay/relay.h"

#include "api/records/collection.h"
#include "base/etag_list.h"
#include "rules/cluster_member.h"
#include "store/members.h"

#include <string.h>

int relay_check_etag(const char *if_match, const char *if_none_match, const char *etag,
                     struct error *error)
{
    if (if_match != NULL && !etag_list_has(if_match, etag, false)) {
        return etag != NULL ? etag_check(etag, if_match, error)
                            : error_set(error, ERROR_PRECONDITION, "A list has no ETag");
    }
    if (if_none_match != NULL && etag_list_has(if_none_match, etag, true)) {
        return error_set(error, ERROR_PRECONDITION, "If-None-Match excludes the current ETag");
    }
    return ERROR_NONE;
}

static int get_record_etag(const struct collection *collection, struct store_request *request,
                           struct store_tx *tx, char ret_etag[ETAG_SIZE], struct error *error)
{
    int rv = collection->get.run(request, tx, error);

    return rv == ERROR_NONE ? collection->etag(request, ret_etag, error) : rv;
}

/* Computes the ETag of a cluster member. REQUEST has the member's roles in Raft. If a member
 * changes its own record, REQUEST has no NAME, and there are no conditions. */
static int get_member_etag(const struct store_request *request, struct store_tx *tx,
                           char ret_etag[ETAG_SIZE], struct error *error)
{
    const struct store_member_request *write = (const struct store_member_request *)request;
    struct store_member_request read = {.name = NULL};
    int rv = store_member_get_all(&read.base, tx, error);

    for (size_t i = 0; rv == ERROR_NONE && write->name != NULL && i < read.n_members; i++) {
        if (strcmp(read.members[i].name, write->name) == 0) {
            return cluster_member_etag(&read.members[i], write->change->raft_roles,
                                       write->change->n_raft_roles, ret_etag, error);
        }
    }
    return rv != ERROR_NONE ? rv : error_set(error, ERROR_NOT_FOUND, "Cluster member not found");
}

int relay_check_condition(const struct relay_terms *terms, const struct collection *collection,
                          store_run run, struct store_request *request, struct store_tx *tx,
                          struct error *error)
{
    store_run create = collection != NULL ? collection->create.run : store_member_token_create;
    store_run update = collection != NULL ? collection->update.run : store_member_update;
    char etag[ETAG_SIZE];
    int rv;

    if (run == create) {
        return relay_check_etag(terms->if_match, terms->if_none_match, NULL, error);
    }
    if ((run == update && terms->if_none_match == NULL) ||
        (collection == NULL && run != update && run != store_member_rename)) {
        return ERROR_NONE;
    }
    rv = collection != NULL ? get_record_etag(collection, request, tx, etag, error)
                            : get_member_etag(request, tx, etag, error);
    /* RUN reports a missing record in Incus' words. An update checks If-Match itself, since it
     * reads the record anyway. */
    return rv == ERROR_NOT_FOUND ? ERROR_NONE
           : rv != ERROR_NONE    ? rv
                                 : relay_check_etag(run == update ? NULL : terms->if_match,
                                                 terms->if_none_match, etag, error);
}

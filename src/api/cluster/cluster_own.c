/* cluster_own.c - PATCH /internal/cluster/member: a member asks the leader to change the member's
 * own record. The member's key identifies it. Other members only remember its new address. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "cluster/moves.h"
#include "cluster/names.h"
#include "records/cluster/members.h"
#include "rules/records/cluster_body.h"

struct own_call {
    struct store_member_request request;
    struct store_member_change change;
    struct cluster_call_task distribution;
    char address[MEMBER_ADDRESS_MAX + 1];
};

static int check_pin(const char *pin, bool may_be_empty, struct error *error)
{
    uint8_t parsed[PIN_SIZE];

    if (pin == NULL || (may_be_empty && pin[0] == '\0') || pin_parse(pin, parsed)) {
        return ERROR_NONE;
    }
    return error_set(error, ERROR_INVALID, "A pin must have 64 hexadecimal digits");
}

static int decode(const struct api_call *call, struct own_call *own, struct error *error)
{
    struct cluster_own_body body;
    int rv =
        body_cluster_own(call->http->body, call->http->body_size, &call->http->arena, &body, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = check_pin(body.key_pin, false, error);
    if (rv == ERROR_NONE) {
        rv = check_pin(body.next_key_pin, true, error);
    }
    if (rv == ERROR_NONE && body.address != NULL) {
        rv = member_address_complete(body.address, own->address, error);
        own->change.address = own->address;
    }
    own->change.key_pin = body.key_pin;
    own->change.next_key_pin = body.next_key_pin;
    return rv;
}

/* Checks that all members are online, before a key is replaced. An offline member wouldn't learn
 * the new key, and could no longer reach the member that has it. */
static int check_all_online(struct cluster *cluster, struct error *error)
{
    const struct directory *directory = cluster_directory(cluster);
    struct buffer names = {0};
    const char *text;
    int rv = ERROR_NONE;

    for (size_t i = 0; i < directory->n_members; i++) {
        struct cluster_status status;

        cluster_get_status(cluster, directory->members[i].id, &status);
        if (!status.online) {
            buffer_printf(&names, "%s%s", names.size == 0 ? "" : ", ", directory->members[i].name);
        }
    }
    directory_free(directory);
    if (names.size > 0) {
        text = buffer_string(&names);
        rv = error_set(error, ERROR_UNAVAILABLE,
                       "A key can only be replaced while all members are online. These aren't: %s",
                       text == NULL ? "some" : text);
    }
    buffer_close(&names);
    return rv;
}

static void finish_distributed(struct api_call *call)
{
    response_empty(call, 0);
}

static void describe(const struct api_call *call, const struct store_request *done,
                     struct lifecycle_change *change)
{
    (void)done;
    cluster_call_describe_member(change, "cluster-member-updated", call->http->peer.name);
}

static void finish_change(struct api_call *call, struct store_request *done)
{
    struct own_call *own = (struct own_call *)done;

    if (done->changed || done->replayed) {
        cluster_call_changed(call, done);
    }
    if (own->change.next_key_pin == NULL || own->change.next_key_pin[0] == '\0') {
        response_empty(call, done->revision);
    } else {
        cluster_call_run(call, &own->distribution, cluster_distribute, finish_distributed);
    }
}

/* Answers on a member that doesn't lead. Remembers the address until the leader writes it into the
 * record. The answer has the addresses that this node knows. */
static void answer_not_leader(struct api_call *call, const struct own_call *own)
{
    static const struct http_header headers[] = {{"Content-Type", "application/json"},
                                                 {"Lbstate-Not-Leader", "1"}};
    struct cluster *cluster = call->api->cluster;
    struct buffer body = {0};
    struct error error;

    if (own->change.address != NULL &&
        cluster_receive_address(cluster, call->http->peer.member_id, own->address, &error) !=
            ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    cluster_encode_not_leader(cluster, &body);
    if (buffer_failed(&body)) {
        buffer_close(&body);
        response_not_leader(call, false);
    } else {
        http_respond_take(call->http, 421, headers, 2, &body);
    }
}

void handle_internal_cluster_member_patch(struct api_call *call)
{
    static const struct request_type type = {.is_write = true,
                                             .run = store_member_update,
                                             .describe = describe,
                                             .finish = finish_change};
    struct cluster *cluster = call->api->cluster;
    struct leadership_view view;
    struct own_call *own;
    struct error error;

    if (!cluster_call_check_clustered(call) || (own = api_alloc(call, sizeof *own)) == NULL) {
        return;
    }
    if (relay_is_relayed(call->http)) {
        /* A relayed request has the key of the member that relayed it, not of the member whose
         * record must change. */
        response_not_leader(call, false);
        return;
    }
    if (decode(call, own, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    leadership_get(cluster_leadership(cluster), &view);
    if (view.place != LEADERSHIP_HERE) {
        answer_not_leader(call, own);
        return;
    }
    if (own->change.next_key_pin != NULL && own->change.next_key_pin[0] != '\0' &&
        check_all_online(cluster, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    if (own->change.address != NULL &&
        cluster_claim_address(cluster, call->http->peer.member_id, &call->http->arena, &own->change,
                              &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    own->request.id = (int64_t)call->http->peer.member_id;
    own->request.change = &own->change;
    api_submit(call, &own->request.base, "cluster_member_own", &type);
}

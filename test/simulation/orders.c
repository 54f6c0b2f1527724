#include "test/simulation/orders.h"

#include "test/simulation/entry.h"
#include "test/simulation/process.h"
#include "test/simulation/rules.h"

#include <inttypes.h>

struct request {
    struct node *node;
    struct order order;
    struct raft_change change;
    struct raft_transfer transfer;
};

static const int raft_roles[] = {
    [ROLE_VOTER] = RAFT_VOTER, [ROLE_STANDBY] = RAFT_STANDBY, [ROLE_SPARE] = RAFT_SPARE};
static const enum role roles[] = {
    [RAFT_VOTER] = ROLE_VOTER, [RAFT_STANDBY] = ROLE_STANDBY, [RAFT_SPARE] = ROLE_SPARE};
static const char *const role_names[] = {"voter", "stand-by", "spare"};

bool orders_can_submit(const struct node *node)
{
    return node->process != NULL && node->process->raft.state == RAFT_LEADER;
}

enum role orders_role_of(const struct node *node, uint64_t id)
{
    const struct raft_configuration *configuration = &node->process->raft.configuration;

    for (unsigned i = 0; i < configuration->n; i++) {
        if (configuration->servers[i].id == id) {
            return roles[configuration->servers[i].role];
        }
    }
    return ROLE_NONE;
}

static void finish(struct request *request, bool succeeded)
{
    static const enum count counts[] = {[ORDER_ADD] = COUNT_JOINS,
                                        [ORDER_ASSIGN] = COUNT_ROLES,
                                        [ORDER_REMOVE] = COUNT_REMOVALS,
                                        [ORDER_TRANSFER] = COUNT_TRANSFERS};

    TRACE(request->node, "ends the order: %s", succeeded ? "done" : "failed");
    world.counts[counts[request->order.kind]] += succeeded;
    request->order.done(request->node, &request->order, succeeded);
}

static void on_changed(struct raft_change *change, int status)
{
    finish(change->data, status == 0);
}

static void on_transferred(struct raft_transfer *transfer)
{
    struct request *request = transfer->data;

    finish(request, !orders_can_submit(request->node));
}

/* The request stays in the node's heap until the next crash. */
void orders_submit(struct node *node, const struct order *order)
{
    struct request *request = raft_malloc(sizeof *request);
    struct raft *raft = &node->process->raft;
    int rv = 0;

    *request = (struct request){
        .node = node, .order = *order, .change.data = request, .transfer.data = request};
    switch (order->kind) {
    case ORDER_ADD:
        TRACE(node, "adds %" PRIu64, order->id);
        rv = raft_add(raft, &request->change, order->id, process_address(order->id), on_changed);
        break;
    case ORDER_ASSIGN:
        TRACE(node, "makes %" PRIu64 " a %s", order->id, role_names[order->role]);
        rv = raft_assign(raft, &request->change, order->id, raft_roles[order->role], on_changed);
        break;
    case ORDER_REMOVE:
        TRACE(node, "removes %" PRIu64, order->id);
        rv = raft_remove(raft, &request->change, order->id, on_changed);
        break;
    case ORDER_TRANSFER:
        TRACE(node, "transfers leadership to %" PRIu64, order->id);
        rv = raft_transfer(raft, &request->transfer, order->id, on_transferred);
        break;
    }
    if (rv != 0) {
        finish(request, false);
    }
}

static void on_written(struct raft_apply *request, int status, void *result)
{
    (void)result;
    world.counts[COUNT_WRITES] += status == 0;
    raft_free(request);
}

void orders_write(struct node *node)
{
    struct raft_buffer command = entry_unpack_word(rules_make_command());
    struct raft_apply *request = raft_malloc(sizeof *request);

    if (raft_apply(&node->process->raft, request, &command, 1, on_written) != 0) {
        raft_free(command.base);
        raft_free(request);
    }
}

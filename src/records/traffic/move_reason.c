#include "records/traffic/move_reason.h"

#include "rules/traffic/lease_finding.h"

static struct assignment_member find_standing(const struct store_assign_request *request,
                                              int64_t member_id)
{
    for (size_t i = 0; i < request->n_standings; i++) {
        if (request->standings[i].id == member_id) {
            return request->standings[i];
        }
    }
    return (struct assignment_member){.standing = STANDING_KEEPING};
}

const char *move_reason_find(const struct traffic_move *move,
                             const struct store_assign_request *request)
{
    const struct traffic_member *from = traffic_members_find(&request->members, move->from_id);
    const struct assignment_member seen = find_standing(request, move->from_id);
    const char *fault;

    if (request->order != NULL) {
        return "An administrator has ordered it";
    }
    if (from == NULL) {
        return "The member was removed";
    }
    if (seen.standing == STANDING_LEAVING) {
        return "Its lbtrafficd has given its addresses up";
    }
    if (seen.standing == STANDING_LOST) {
        return seen.failure != NULL ? seen.failure : "Its lbtrafficd is silent";
    }
    fault = seen.lease != NULL ? lease_find_fault(seen.lease, &move->ip) : NULL;
    if (fault != NULL) {
        return fault;
    }
    if (move->misread != NULL || seen.is_too_old) {
        return "Its lbtrafficd is too old for the record";
    }
    if (from->is_evacuated) {
        return "The member is evacuated";
    }
    if (move->is_tied && move->to[0] != '\0' && !assignment_has_fault(&seen, &move->ip)) {
        return "It follows " TIES_WITH_KEY ", " TIES_PREFER_KEY " or " STAGED_KEY;
    }
    return request->rebalances && move->to[0] != '\0' ? "The addresses are rebalanced"
                                                      : "The member can't serve the address";
}

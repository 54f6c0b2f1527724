#include "ctl/commands/traffic/offerers.h"

#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/traffic_text.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"
#include "rules/traffic/health.h"

#include <stdlib.h>
#include <string.h>

int offerers_ask(const struct traffic_reader *reader, const json_t *traffic, unsigned timeout_ms,
                 struct offerers *offerers, struct lbstate_error *error)
{
    const json_t *members = json_object_get(traffic, "bgp_members");
    struct lbstate_error later;
    int rv = LBSTATE_OK;
    int waited;

    offerers->all = xcalloc(json_array_size(members), sizeof *offerers->all);
    for (; rv == LBSTATE_OK && offerers->n < json_array_size(members); offerers->n++) {
        const char *member = json_string_value(json_array_get(members, offerers->n));

        offerers->all[offerers->n].member = member != NULL ? member : "";
        rv = traffic_ask(reader, &offerers->all[offerers->n], RPC_BACKENDS, timeout_ms, error);
    }
    /* The questions that were started must end after an error, too. */
    waited = traffic_await(reader, offerers->all, offerers->n, rv == LBSTATE_OK ? error : &later);
    if (rv != LBSTATE_OK || waited != LBSTATE_OK) {
        offerers_close(offerers);
    }
    return rv != LBSTATE_OK ? rv : waited;
}

void offerers_close(struct offerers *offerers)
{
    for (size_t i = 0; i < offerers->n; i++) {
        traffic_question_close(&offerers->all[i]);
    }
    free(offerers->all);
    *offerers = (struct offerers){0};
}

bool offerers_has_offer(const struct traffic_question *question)
{
    const char *rank = question->backends.totals.offer;

    return strcmp(rank, "preferred") == 0 || strcmp(rank, "standby") == 0;
}

bool offerers_may_use(struct traffic_question *question, const char *name, int64_t revision)
{
    struct rpc_backend backend;

    if (!offerers_has_offer(question)) {
        return strcmp(question->refusal.code, RPC_CODE_BUSY) == 0;
    }
    return question->backends.totals.revision.value < revision ||
           (traffic_get_backend(question, name, &backend) && backend.open_connections > 0);
}

/* Returns the names of the backends that fail a check of the member of QUESTION. */
static json_t *list_failing(struct traffic_question *question)
{
    json_t *backends = json_object_get(question->answer, "backends");
    json_t *names = xalloc_check(json_array());

    for (void *i = json_object_iter(backends); i != NULL; i = json_object_iter_next(backends, i)) {
        struct rpc_backend backend;

        if (traffic_get_backend(question, json_object_iter_key(i), &backend) &&
            backend_health_has_failed(backend.health)) {
            xjson_append(names, json_string(json_object_iter_key(i)));
        }
    }
    return names;
}

json_t *offerers_describe(const struct offerers *offerers)
{
    json_t *offers = xalloc_check(json_array());

    for (size_t i = 0; i < offerers->n; i++) {
        struct traffic_question *question = &offerers->all[i];
        const struct rpc_totals *totals = &question->backends.totals;

        xjson_append(offers,
                     json_pack("{ss ss ss so}", "member", question->member, "rank",
                               totals->offer[0] != '\0' ? totals->offer : "unknown", "reason",
                               totals->offer_reason.set ? totals->offer_reason.value
                                                        : question->refusal.cause,
                               "failing_backends", list_failing(question)));
    }
    return offers;
}

void offerers_append(struct buffer *out, const json_t *offers)
{
    buffer_append_string(out, offers != NULL ? "Offers:\n" : "");
    for (size_t i = 0; i < json_array_size(offers); i++) {
        const json_t *offer = json_array_get(offers, i);
        const json_t *failing = json_object_get(offer, "failing_backends");

        buffer_append_string(out, "  ");
        traffic_text_name(out, member_text(offer, "member"));
        buffer_append_string(out, ": ");
        traffic_text_member(out, offer, "rank");
        if (member_text(offer, "reason")[0] != '\0') {
            buffer_append_string(out, ". ");
            traffic_text_member(out, offer, "reason");
        }
        for (size_t j = 0; j < json_array_size(failing); j++) {
            const json_t *name = json_array_get(failing, j);

            buffer_append_string(out, j == 0 ? ". Failing its checks: " : ", ");
            text_escape(out, json_string_value(name), json_string_length(name));
        }
        buffer_append_char(out, '\n');
    }
}

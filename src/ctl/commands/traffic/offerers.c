#include "ctl/commands/traffic/offerers.h"

#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/traffic_text.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>

/* After an error the questions that were started still end, because they refer to QUESTIONS. */
static int ask_all(const struct traffic_reader *reader, const json_t *members,
                   struct traffic_question *questions, unsigned timeout_ms,
                   struct lbstate_error *error)
{
    struct lbstate_error later;
    int rv = LBSTATE_OK;
    size_t n = 0;
    int waited;

    for (; rv == LBSTATE_OK && n < json_array_size(members); n++) {
        const char *member = json_string_value(json_array_get(members, n));

        questions[n].member = member != NULL ? member : "";
        rv = traffic_ask(reader, &questions[n], RPC_BACKENDS, timeout_ms, error);
    }
    waited = traffic_await(reader, questions, n, rv == LBSTATE_OK ? error : &later);
    return rv != LBSTATE_OK ? rv : waited;
}

int offerers_ask(const struct traffic_reader *reader, const json_t *traffic, unsigned timeout_ms,
                 json_t **ret_answers, struct lbstate_error *error)
{
    const json_t *members = json_object_get(traffic, "bgp_members");
    size_t n = json_array_size(members);
    struct traffic_question *questions = xcalloc(n, sizeof *questions);
    json_t *answers = xalloc_check(json_object());
    int rv = ask_all(reader, members, questions, timeout_ms, error);

    for (size_t i = 0; i < n; i++) {
        if (rv == LBSTATE_OK) {
            xjson_set(answers, questions[i].member, json_incref(questions[i].answer));
        }
        json_decref(questions[i].answer);
    }
    free(questions);
    if (rv != LBSTATE_OK) {
        json_decref(answers);
        return rv;
    }
    *ret_answers = answers;
    return LBSTATE_OK;
}

bool offerers_has_offer(const json_t *answer)
{
    return member_is(answer, "offer", "preferred") || member_is(answer, "offer", "standby");
}

/* Returns the names of the backends that fail a check of the member with ANSWER. */
static json_t *list_failing(const json_t *answer)
{
    json_t *backends = json_object_get(answer, "backends");
    json_t *names = xalloc_check(json_array());
    const char *name;
    json_t *backend;

    json_object_foreach(backends, name, backend)
    {
        if (member_is(backend, "health", "offline") || member_is(backend, "health", "degraded")) {
            xjson_append(names, json_string(name));
        }
    }
    return names;
}

json_t *offerers_describe(json_t *answers)
{
    json_t *offers = xalloc_check(json_array());
    const char *member;
    json_t *answer;

    json_object_foreach(answers, member, answer)
    {
        bool is_known = json_object_get(answer, "offer") != NULL;
        json_t *item = json_pack("{ss ss ss so}", "member", member, "rank",
                                 is_known ? member_text(answer, "offer") : "unknown", "reason",
                                 member_text(answer, is_known ? "offer_reason" : "unanswered"),
                                 "failing_backends", list_failing(answer));

        xjson_append(offers, item);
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
        traffic_text_name(out, offer);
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

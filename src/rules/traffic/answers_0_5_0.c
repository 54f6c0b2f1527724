/* The sentences are those of the release, so they don't use the macros of today's writers. */
#include "rules/traffic/answers_0_5_0.h"

#include "base/traffic_rpc.h"
#include "rules/traffic/refusal.h"

#include <stdbool.h>
#include <string.h>

static const char *get_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text != NULL ? text : "";
}

static bool has_text(const json_t *object, const char *key, const char *text)
{
    return strcmp(get_text(object, key), text) == 0;
}

static bool begins_with(const char *text, const char *words)
{
    return strncmp(text, words, strlen(words)) == 0;
}

const char *answers_0_5_0_refusal_code(const json_t *refusal)
{
    const char *reason = get_text(refusal, "reason");

    if (has_text(refusal, "code", "") &&
        (begins_with(reason, "There is no interface ") ||
         begins_with(reason, "No Ethernet interface is in a subnet that contains "))) {
        return refusal_code_name(REFUSAL_NO_NETWORK);
    }
    return get_text(refusal, "code");
}

const char *answers_0_5_0_rpc_code(const json_t *answer)
{
    if (!has_text(answer, "code", "") || has_text(answer, "unanswered", "")) {
        return get_text(answer, "code");
    }
    if (has_text(answer, "unanswered", "Its lbtrafficd doesn't run, or is of release 0.2.0")) {
        return RPC_CODE_NO_DAEMON;
    }
    if (has_text(answer, "unanswered", "It has no rules for the address")) {
        return RPC_CODE_NO_RULES;
    }
    return has_text(answer, "remedy", "Try again") ? RPC_CODE_BUSY : RPC_CODE_OTHER;
}

const char *answers_0_5_0_step_code(const json_t *step)
{
    if (!has_text(step, "code", "")) {
        return get_text(step, "code");
    }
    if (has_text(step, "step", "link") && has_text(step, "subject", "session")) {
        return RPC_STEP_NO_SESSION;
    }
    return has_text(step, "step", "connection") && !has_text(step, "subject", "")
               ? RPC_STEP_TRIED_PORT
               : RPC_STEP_OTHER;
}

/* The subject is "tcp/80", or for a floating address "192.0.2.80 tcp/80". */
const char *answers_0_5_0_step_port(const json_t *step)
{
    const char *subject = get_text(step, "subject");
    const char *space = strrchr(subject, ' ');

    if (!has_text(step, "port", "")) {
        return get_text(step, "port");
    }
    return space != NULL ? space + 1 : subject;
}

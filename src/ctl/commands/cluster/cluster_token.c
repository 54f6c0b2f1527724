/* lbctl cluster add, list-tokens, revoke-token. */
#include "base/machine.h"
#include "base/random.h"
#include "base/xalloc.h"
#include "ctl/args.h"
#include "ctl/commands/token.h"

#include <inttypes.h>

int verb_cluster_add(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = arguments_word(ctl->arguments, 0);
    char any_name[sizeof MACHINE_ANY_NAME + MACHINE_ANY_DIGITS];
    json_t *body;
    int rv;

    if (name == NULL) {
        struct error reason;
        uint32_t number;

        if (random_bytes(&number, sizeof number, &reason) != ERROR_NONE) {
            return client_fail(error, LBSTATE_INVALID, "%s", reason.message);
        }
        snprintf(any_name, sizeof any_name, MACHINE_ANY_NAME "%08" PRIx32, number);
        name = any_name;
    }
    body = xalloc_check(json_pack("{s:s}", "server_name", name));
    rv = token_create(ctl, TOKEN_OF_MEMBER, name, body, error);
    json_decref(body);
    return rv;
}

int verb_cluster_token_list(struct ctl *ctl, struct lbstate_error *error)
{
    return token_list(ctl, TOKEN_OF_MEMBER, error);
}

int verb_cluster_token_revoke(struct ctl *ctl, struct lbstate_error *error)
{
    return token_revoke(ctl, TOKEN_OF_MEMBER, error);
}

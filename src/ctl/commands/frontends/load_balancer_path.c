/* The paths of the load balancer that a command names. */
#include "ctl/commands/frontends/load_balancer.h"

#include "ctl/commands/frontends/leased.h"

#include <stdlib.h>

int load_balancer_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "1.0", "networks", ctl->arguments->words[0],
                        "load-balancers", ctl->arguments->words[1], NULL);
}

int load_balancer_path_v2(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "2.0", "networks", ctl->arguments->words[0],
                        "load-balancers", ctl->arguments->words[1], NULL);
}

int load_balancer_path_of_parts(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    json_t *lb = NULL;
    char *path = NULL;
    int rv = load_balancer_path_v2(ctl, &path, error);

    rv = rv != LBSTATE_OK ? rv : record_get_v2(ctl, NULL, path, &lb, NULL, error);
    if (rv == LBSTATE_OK) {
        rv = leased_has_any(lb) ? load_balancer_path_v2(ctl, ret_path, error)
                                : load_balancer_path(ctl, ret_path, error);
    }
    json_decref(lb);
    free(path);
    return rv;
}

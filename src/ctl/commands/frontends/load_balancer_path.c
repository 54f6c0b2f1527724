/* The paths of the load balancer that a command names. */
#include "ctl/commands/frontends/load_balancer.h"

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

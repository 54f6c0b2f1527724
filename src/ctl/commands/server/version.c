#include "base/xalloc.h"
#include "ctl/commands/record.h"

#include <stdlib.h>

/* An unreachable daemon isn't an error here, since the command may be used to find that out. The
 * reason is printed. */
int verb_version_show(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *server = NULL;
    json_t *versions;
    int rv = record_get(ctl, "/1.0", &server, NULL, error);

    if (rv != LBSTATE_OK && rv != LBSTATE_UNREACHABLE) {
        return rv;
    }
    if (rv == LBSTATE_UNREACHABLE) {
        ctl_print_error(ctl, NULL, error);
    }
    versions = json_pack("{s:s, s:s}", "Client version", lbstate_version(), "Server version",
                         rv == LBSTATE_OK
                             ? member_text(json_object_get(server, "environment"), "server_version")
                             : "unreachable");
    json_decref(server);
    rv = format_record(ctl, xalloc_check(versions), error);
    json_decref(versions);
    return rv;
}

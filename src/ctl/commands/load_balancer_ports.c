/* The verbs for ports. The daemon only has requests for whole load balancers, so each
 * verb gets one, changes its list, and puts it back. */
#include "base/xalloc.h"
#include "ctl/commands/load_balancer.h"

#include "ctl/commands/record_parts.h"
#include "ctl/io/xjson.h"

#include <string.h>

/* Splits "a, b" into a list of names, which is empty for "". */
static json_t *split_names(const char *text)
{
    json_t *names = xalloc_check(json_array());

    while (*text != '\0') {
        const char *start = text + strspn(text, " ");
        size_t size = strcspn(start, ",");

        text = start + size;
        while (size > 0 && start[size - 1] == ' ') {
            size--;
        }
        xjson_append(names, json_stringn(start, size));
        text += *text == ',';
    }
    return names;
}

static int add_port(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    char **words = ctl->arguments->words;
    json_t *ports = record_part_list(lb, "ports");

    (void)error;
    xjson_append(ports, json_pack("{s:s, s:s, s:s, s:o}", "description",
                                  record_part_description(ctl), "protocol", words[2], "listen_port",
                                  words[3], "target_backend", split_names(words[4])));
    return LBSTATE_OK;
}

int verb_port_add(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, load_balancer_path, add_port, error);
}

int verb_port_remove(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, load_balancer_path, record_ports_remove, error);
}

#include "rules/keys/restricted_subnet.h"

#include "rules/keys/config_address.h"
#include "rules/text.h"

#include <string.h>

int restricted_subnet_parse(const char *element, struct restricted_subnet *ret_subnet,
                            struct error *error)
{
    const char *colon = strchr(element, ':');
    struct restricted_subnet subnet = {.uplink = element};
    struct ip first;
    int rv;

    if (colon == NULL) {
        return error_set(
            error, ERROR_INVALID,
            "Subnet %s invalid, must be in the format of \"<uplink network>:<subnet>\"",
            TEXT_QUOTED(element));
    }
    subnet.uplink_size = (size_t)(colon - element);
    subnet.text = colon + 1;
    rv = config_parse_subnet(subnet.text, &subnet.subnet, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    first = ip_subnet_first(&subnet.subnet);
    subnet.has_host_bits = ip_compare(&first, &subnet.subnet.address) != 0;
    *ret_subnet = subnet;
    return ERROR_NONE;
}

int restricted_subnet_check_list(const struct config_rule *rule, const char *value,
                                 struct error *error)
{
    struct text_list list;
    const char *item;
    int rv = ERROR_NONE;

    (void)rule;
    if (!text_list_init(&list, value)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && (item = text_list_next(&list)) != NULL) {
        struct restricted_subnet subnet;

        rv = restricted_subnet_parse(item, &subnet, error);
        if (rv == ERROR_NONE && subnet.has_host_bits) {
            rv = error_set(error, ERROR_INVALID, "Not an IP network address %s",
                           TEXT_QUOTED(subnet.text));
        }
    }
    text_list_close(&list);
    return rv;
}

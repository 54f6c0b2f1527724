/* port.h - port numbers, ranges ("80", "8000-8010") and lists of them. */
#ifndef LBSTATE_RULES_PORT_H
#define LBSTATE_RULES_PORT_H

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct port_range {
    uint16_t first;
    uint16_t last; /* Not below FIRST. */
};

/* Parses an element of a list. Messages begin like Incus': `Invalid port range "80-81-82"`, `End
 * port should be higher than start port`; the message for a malformed number, or one outside of 1
 * to 65535, has other words than Incus'. ERROR_INVALID. */
MUST_CHECK int port_range_parse(const char *text, struct port_range *ret_range,
                                struct error *error);

size_t port_range_size(const struct port_range *range);

/* Reads the next range of a stored list, and advances *LIST. False: the list has ended, or is
 * invalid from here on. */
bool port_list_next(const char **list, struct port_range *ret_range);

/* Returns the number of ports in a list ("80,8000-8010": 12; "": 0). After ERROR_INVALID, which
 * comes from port_range_parse(), RET_ELEMENT is the index of the invalid element;
 * ERROR_NO_MEMORY. */
MUST_CHECK int port_list_count(const char *list, size_t *ret_n, size_t *ret_element,
                               struct error *error);

#endif

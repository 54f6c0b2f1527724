/* port_list.h - lists of ports and ranges, such as "80,8000-8010", in any spelling. */
#ifndef LBSTATE_CTL_PORT_LIST_H
#define LBSTATE_CTL_PORT_LIST_H

#include "base/buffer.h"

#include <jansson.h>
#include <stdbool.h>

/* Appends LIST as the daemon stores it: without blanks, plus signs and leading zeros. */
void port_list_append(struct buffer *out, const char *list);

struct port_span {
    long first;
    long last;
};

/* Takes the first port or range off *LIST. False: the list has ended, or is invalid there. */
bool port_list_take(const char **list, struct port_span *ret_span);

/* True: the lists differ in spelling at most. */
bool port_list_equal(const char *a, const char *b);

bool port_list_contains(const char *list, long number);

bool port_list_overlap(const char *a, const char *b);

/* True: two items of "ports" have the same protocol and listen ports. Either may be NULL. */
bool port_list_is_same_entry(const json_t *a, const json_t *b);

/* True: RECORD has each of the "ports" of BEFORE at its former position. */
bool port_list_has_same_entries(const json_t *before, const json_t *record);

#endif

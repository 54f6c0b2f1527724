/* sets.h - reads and changes the elements of the kernel's sets, directly over netlink.
 *
 * libnftables would need kilobytes for each element, and reloads its cache after each commit. The
 * functions block, and have the errors of nfnetlink.h. */
#ifndef LBSTATE_TRAFFIC_SETS_H
#define LBSTATE_TRAFFIC_SETS_H

#include "traffic/dataplane/netlink/element.h"
#include "traffic/dataplane/netlink/nfnetlink.h"

/* Adds the expiring elements in FORMER, or restarts their timeouts, in one transaction. */
MUST_CHECK int sets_renew(struct mnl_socket *socket, const struct elements *former,
                          struct error *error);

/* True: the kernel has lbstate's table of FAMILY, which is an NFPROTO_ constant. */
bool sets_have_table(struct mnl_socket *socket, uint8_t family);

/* Gets the handle of lbstate's table of FAMILY, which changes when the table is created anew. */
MUST_CHECK int sets_identify_table(struct mnl_socket *socket, uint8_t family, uint64_t *ret_handle,
                                   struct error *error);

struct rule_counter {
    uint64_t rule; /* The rule's handle, which changes when the table's rules are loaded anew. */
    uint64_t n_packets;
};

/* Reads the only rule of CHAIN in the inet table, which must be `counter`. Waits for no
 * transaction. ERROR_NOT_FOUND: the kernel lacks the rule. */
MUST_CHECK int sets_read_rule_counter(struct mnl_socket *socket, const char *chain,
                                      struct rule_counter *ret_counter, struct error *error);

enum object_kind { OBJECT_SET, OBJECT_CHAIN, OBJECT_TIMEOUT };

/* Appends to OUT the names of the objects of KIND in the table of FAMILY, each followed by a space.
 * OBJECT_SET includes maps, but no anonymous sets. */
MUST_CHECK int sets_list_names(struct mnl_socket *socket, uint8_t family, enum object_kind kind,
                               struct buffer *out, struct error *error);

/* Calls ON_ELEMENT for the elements of SET in both families. N_PACKETS is the element's counter, or
 * 0. A set that doesn't exist is empty. An element may come twice. */
MUST_CHECK int sets_read(struct mnl_socket *socket, enum set_id set,
                         void (*on_element)(void *data, const struct element *element,
                                            uint64_t n_packets),
                         void *data, struct error *error);

/* Gets the counter of one ELEMENT, or 0 if the kernel lacks it. Waits for no transaction. */
MUST_CHECK int sets_read_counter(struct mnl_socket *socket, const struct element *element,
                                 uint64_t *ret_n_packets, struct error *error);

/* Names any set or map of lbstate, including those that element.h doesn't list. */
struct set_name {
    bool is_direct; /* The set is in the table for direct return, not in the inet table. */
    const char *name;
    int family; /* 4 and 6 append "_ip" and "_ip6" to NAME. 0 appends nothing. */
};

/* An element as the kernel has it. Each field of a key or a value is padded to four bytes. */
struct raw_element {
    int family;
    const uint8_t *key;
    size_t key_size;
    const uint8_t *value;
    size_t value_size;  /* 0: the element has no value. */
    uint64_t left_ms;   /* The time until the element expires. */
    uint64_t n_packets; /* The element's counter, or 0. */
};

/* Parses the two fields at FIELDS of a key: an address of FAMILY, and a port. Returns their end. */
const uint8_t *sets_parse_endpoint(const uint8_t *fields, int family, struct ip *ret_address,
                                   uint16_t *ret_port);

/* Calls ON_ELEMENT, which may be NULL, for the element of SET with KEY, or for all elements if KEY
 * is NULL. Waits for no transaction. ERROR_NOT_FOUND: the kernel lacks the set or the key. */
MUST_CHECK int sets_look_up(struct mnl_socket *socket, struct set_name set, const void *key,
                            size_t key_size,
                            void (*on_element)(void *data, const struct raw_element *element),
                            void *data, struct error *error);

/* Returns CODE, but turns ERROR_NOT_FOUND into ERROR_NONE and then clears ERROR. */
MUST_CHECK int sets_allow_missing(int code, struct error *error);

/* Calls ON_ELEMENT for the elements of SET. nfnetlink_dump_set() explains SOCKET and IS_ENOUGH. */
MUST_CHECK int sets_dump(struct mnl_socket **socket, struct set_name set,
                         void (*on_element)(void *data, const struct raw_element *element),
                         void *data, const bool *is_enough, struct error *error);

/* As sets_read(), for a set that the rules fill. NAME lacks the family's suffix. IS_DIRECT selects
 * the table for direct return. */
MUST_CHECK int sets_read_raw(struct mnl_socket *socket, bool is_direct, const char *name,
                             void (*on_element)(void *data, const struct raw_element *element),
                             void *data, struct error *error);

enum raw_change {
    RAW_ADD,
    RAW_DELETE, /* Deletes the elements; a missing one is no error, nor is it for RAW_RENEW. */
    RAW_RENEW,
    RAW_REFILL,         /* Adds the elements, and deletes all others in both families. */
    RAW_DELETE_PRESENT, /* Deletes by key, even in a full set, but fails for a missing element. */
};

/* Each sets_make_ function is pure, and returns a transaction for loader_send(), which frees it.
 * This one changes the set NAME, and fails if an element has another value. A LEFT_MS of 0 means
 * the set's timeout. */
struct buffer sets_make_raw_batch(bool is_direct, const char *name, enum raw_change change,
                                  const struct raw_element *elements, size_t n);

/* Deletes and then adds elements. */
struct buffer sets_make_change(const struct elements *deleted, const struct elements *added);

/* Empties SET, and adds the N KEYS, each of KEY_SIZE bytes. */
struct buffer sets_make_refill(struct set_name set, const void *keys, size_t key_size, size_t n);

/* Restarts the timeouts in RULESET_ALIVE_SET; with HAS_DIRECT, also in the netdev table. */
struct buffer sets_make_keep_alive(bool has_direct);

/* If IS_ON, puts the values ipv4 and ipv6 into SET of the inet table; otherwise empties SET. */
struct buffer sets_make_switch(const char *set, bool is_on);

/* Appends the kernel's elements of SET to OUT, unsorted. */
MUST_CHECK int sets_collect(struct mnl_socket *socket, enum set_id set, struct elements *out,
                            struct error *error);

#endif

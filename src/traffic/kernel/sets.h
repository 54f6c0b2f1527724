/* sets.h - reads and changes the elements in the kernel.
 *
 * Elements don't pass through libnftables, which needs kilobytes for each and reloads its cache after
 * each commit. The functions block, and have the errors of nfnetlink.h. */
#ifndef LBSTATE_TRAFFIC_SETS_H
#define LBSTATE_TRAFFIC_SETS_H

#include "traffic/kernel/element.h"
#include "traffic/kernel/nfnetlink.h"

/* Deletes and then adds elements, in one transaction. */
MUST_CHECK int sets_change(struct mnl_socket *socket, const struct elements *deleted,
                           const struct elements *added, struct error *error);

/* Empties the sets of the targets whose invalid segments the rules drop, in one transaction. */
MUST_CHECK int sets_flush_screened_targets(struct mnl_socket *socket, struct error *error);

/* Adds elements to the sets of set_is_former(), or replaces them, in one transaction. */
MUST_CHECK int sets_renew(struct mnl_socket *socket, const struct elements *former,
                          struct error *error);

/* FAMILY is an NFPROTO_ constant. */
bool sets_have_table(struct mnl_socket *socket, uint8_t family);
bool sets_have_direct_table(struct mnl_socket *socket);

enum object_kind { OBJECT_SET, OBJECT_CHAIN, OBJECT_TIMEOUT };

/* Appends the names of the sets and maps, of the chains, or of the `ct timeout` objects in the table of
 * FAMILY to OUT, each with a space behind it. Anonymous sets are left out. */
MUST_CHECK int sets_list_names(struct mnl_socket *socket, uint8_t family, enum object_kind kind,
                               struct buffer *out, struct error *error);

/* Restarts the timeouts in RULESET_ALIVE_SET; with HAS_DIRECT, in both tables. */
MUST_CHECK int sets_keep_alive(struct mnl_socket *socket, bool has_direct, struct error *error);

/* Gives SET of the table inet both protocol families, or none. */
MUST_CHECK int sets_switch(struct mnl_socket *socket, const char *set, bool is_on,
                           struct error *error);

/* Calls ON_ELEMENT for the elements of SET in both families. N_PACKETS is the element's counter, or
 * 0. A set that doesn't exist is empty. An element may come twice. */
MUST_CHECK int sets_read(struct mnl_socket *socket, enum set_id set,
                         void (*on_element)(void *data, const struct element *element,
                                            uint64_t n_packets),
                         void *data, struct error *error);

/* Gets the counter of one ELEMENT, or 0 if the kernel lacks it. This waits for no transaction. */
MUST_CHECK int sets_read_counter(struct mnl_socket *socket, const struct element *element,
                                 uint64_t *ret_n_packets, struct error *error);

/* A set or a map, also one that element.h doesn't have. */
struct set_name {
    bool is_direct; /* It is in the table for direct return, and not in the table inet. */
    const char *name;
    int family; /* 4 and 6 add "_ip" and "_ip6" to NAME. 0 adds nothing. */
};

/* An element as the kernel has it. Each field of a key or a value is padded to four bytes. */
struct raw_element {
    int family;
    const uint8_t *key;
    size_t key_size;
    const uint8_t *value;
    size_t value_size;  /* 0: it has none. */
    uint64_t left_ms;   /* Until it expires. */
    uint64_t n_packets; /* Its counter, or 0. */
};

/* Calls ON_ELEMENT, unless it is NULL, for the element of SET that has KEY. If KEY is NULL, it calls it for
 * all elements. This waits for no transaction. ERROR_NOT_FOUND: the kernel lacks the set or the key. */
MUST_CHECK int sets_look_up(struct mnl_socket *socket, struct set_name set, const void *key,
                            size_t key_size,
                            void (*on_element)(void *data, const struct raw_element *element),
                            void *data, struct error *error);

/* Returns CODE, a result of sets_look_up(). ERROR_NOT_FOUND becomes ERROR_NONE, and clears ERROR. */
MUST_CHECK int sets_allow_missing(int code, struct error *error);

/* As sets_look_up() for all elements, with the end and the *SOCKET of nfnetlink_dump_set(). */
MUST_CHECK int sets_dump(struct mnl_socket **socket, struct set_name set,
                         void (*on_element)(void *data, const struct raw_element *element),
                         void *data, const bool *is_enough, struct error *error);

/* As sets_read(), for a set that the packets fill, in the table inet or in that for direct return.
 * NAME lacks the family. */
MUST_CHECK int sets_read_raw(struct mnl_socket *socket, bool is_direct, const char *name,
                             void (*on_element)(void *data, const struct raw_element *element),
                             void *data, struct error *error);

enum raw_change {
    RAW_ADD,
    RAW_DELETE, /* These two also work for an element that has just expired. */
    RAW_RENEW,
    RAW_REFILL,         /* Deletes all other elements, in both families. */
    RAW_DELETE_PRESENT, /* Fails if the set lacks an element, but needs no room and no values. */
};

/* Returns a transaction for loader_send() that changes such a set; the caller closes it. It fails if an
 * element has another value. A LEFT_MS of 0 stands for the set's timeout. Pure. */
struct buffer sets_make_raw_batch(bool is_direct, const char *name, enum raw_change change,
                                  const struct raw_element *elements, size_t n);

/* The same for a transaction that empties SET. */
struct buffer sets_make_flush(struct set_name set);

/* Adds the elements of SET to OUT, unsorted. */
MUST_CHECK int sets_collect(struct mnl_socket *socket, enum set_id set, struct elements *out,
                            struct error *error);

#endif

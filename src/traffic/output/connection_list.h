/* connection_list.h - collects the first connections of one listen address that match a filter, for
 * `lbctl lb connections`. No I/O. The loop opens and closes a list; between those calls, one thread
 * at a time may use it. */
#ifndef LBSTATE_TRAFFIC_CONNECTION_LIST_H
#define LBSTATE_TRAFFIC_CONNECTION_LIST_H

#include "base/arena.h"
#include "rules/traffic/connection_row.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/sync/sync_table.h"
#include "traffic/model/catalog/catalog_record.h"

/* The rows end at this size, because lbstated takes answers of 1 MiB. */
#define CONNECTION_LIST_SIZE_MAX (960 * 1024)

struct connection_filter {
    const char *client;  /* An address or a subnet; "": all. */
    const char *backend; /* A name, or else an address; "": all. */
    size_t limit;        /* 1 to LISTING_LIMIT_MAX. */
};

struct listed_connection {
    struct connection_row row; /* Its backend is found when it is written. */
    struct note note;          /* Of a direct connection; otherwise zeroed. */
    bool has_begun_here;
    int64_t start_s; /* By the wall clock; 0: unknown. */
};

struct connection_list {
    /* Read-only. */
    const struct service *service;
    size_t n_translated; /* All that match, also beyond the limit. */
    size_t n_direct;

    /* Private. */
    struct arena arena;
    const char **names; /* Of the record's backends; NULL for a forward. */
    size_t limit;
    struct ip_subnet clients;     /* The family 0: all. */
    struct ip host;               /* The family 0: all. */
    const struct target **wanted; /* The named backend's target for each port. NULL: no name. */
    size_t wanted_backend;        /* Its index in the record. */
    uint32_t address_key;         /* These three are as in a note. */
    uint32_t client_key;
    uint32_t host_id;
    struct buffer rows; /* Of struct listed_connection; fewer than twice the limit. */
    bool is_cut;        /* The first LIMIT rows are sorted, and later connections were dropped. */
};

/* RECORD must have a service, and isn't used later. Close LIST after an error, too. ERROR_INVALID:
 * the filter that *RET_REFUSED names doesn't fit the record. */
MUST_CHECK int connection_list_open(struct connection_list *list,
                                    const struct catalog_record *record,
                                    const struct connection_filter *filter,
                                    const char **ret_refused, struct error *error);

void connection_list_close(struct connection_list *list);

/* These take any flow or entry of the node, and add it if it is open and matches. The first
 * returns whether it does. */
bool connection_list_add_flow(struct connection_list *list, const struct flow *flow);
void connection_list_add_entry(struct connection_list *list, const struct sync_table_entry *entry);

/* Returns the first connections so far, sorted. The caller may set the target of a direct one that
 * the service has lost, and update its note's SEEN_S. */
struct listed_connection *connection_list_get(struct connection_list *list, size_t *ret_n);

/* Appends the JSON array of the rows to OUT. NOW_S is of note_clock_s(). ERROR_NO_MEMORY. */
MUST_CHECK int connection_list_write(struct connection_list *list, int64_t now_s,
                                     struct buffer *out, struct error *error);

#endif

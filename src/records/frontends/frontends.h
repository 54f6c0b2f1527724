/* frontends.h - transactions on the frontends of any kind, such as load balancers and forwards. */
#ifndef LBSTATE_RECORDS_FRONTENDS_H
#define LBSTATE_RECORDS_FRONTENDS_H

#include "records/addresses/free_address.h"
#include "records/frontends/frontend_record.h"
#include "records/kind.h"
#include "records/lookup.h"
#include "records/networks/network_cache.h"
#include "rules/records/body.h"
#include "rules/records/frontend.h"
#include "store/store.h"
#include "store/warnings.h"

struct store_frontend_request {
    struct store_request base;

    /* Inputs; borrowed until DONE. */
    enum record_kind kind;
    const char *project;
    const char *network;
    const char *listen_address;       /* Any spelling; unused by create and list. */
    const struct frontend_body *body; /* Create and update. */
    bool patch;                       /* Update: keep fields that the body doesn't name. */
    bool is_exact; /* Restore, and the get before it: ignore which networks the project allows. */
    const char *owner;  /* Create and restore; NULL: none. */
    bool adopts;        /* Apply: a record without an owner gets OWNER. */
    bool keeps_backups; /* Update and apply in /2.0: keep `backup` where the body lacks it. */
    /* Create and apply: the body is from a file. Its unknown keys are refused also if their values are "",
     * and its leased backends are passed over. An update keeps traffic.staged, the stored leased
     * backends, and the state of each backend that names none. */
    bool is_from_file;
    /* Create. If it isn't NULL, the address 0.0.0.0 or :: stands for a free one. */
    struct address_cache *addresses;
    /* May be NULL. Outputs may then point into it, and are valid until its next use. */
    struct network_cache *networks;
    struct target_cache *targets; /* May be NULL. All changes of one run must have the same. */
    struct warnings *warnings;    /* Apply. May be NULL. */

    /* Outputs, in base.arena. */
    struct network_frontend *record; /* Get: the start of the struct of KIND. */
    int64_t id;                      /* Get: that of RECORD. It outlasts the arena. */
    const char *own_project;         /* Get: the project that owns the network. */
    int64_t network_id; /* List: for frontend_index.h. The caller reads the records one by one. */
    /* Changes: base.result is the project that owns the network. */
};

/* For store_request.run. The messages and their prefixes are those of Incus. Errors in addition to
 * those of the store:
 *   list    ERROR_NOT_FOUND (project, network), ERROR_INVALID (the network's type has no frontends)
 *   get     as list, and ERROR_NOT_FOUND (frontend)
 *   create  as list, ERROR_INVALID (the record, or an address that the uplink doesn't have),
 *           ERROR_CONFLICT (the address is taken by any network of the uplink, or none is free)
 *   update  as get, ERROR_INVALID; without a difference it changes nothing
 *   delete  as get */
MUST_CHECK int store_frontend_list(struct store_request *request, struct store_tx *tx,
                                   struct error *error);
MUST_CHECK int store_frontend_get(struct store_request *request, struct store_tx *tx,
                                  struct error *error);
MUST_CHECK int store_frontend_create(struct store_request *request, struct store_tx *tx,
                                     struct error *error);
MUST_CHECK int store_frontend_update(struct store_request *request, struct store_tx *tx,
                                     struct error *error);
MUST_CHECK int store_frontend_delete(struct store_request *request, struct store_tx *tx,
                                     struct error *error);

/* -- Shared with the restore, and with the transactions on backends -- */

/* A stored frontend and its parents. */
struct stored_frontend {
    struct store_projects projects;
    struct network network;
    struct frontend_record record; /* Without its owner. */
};

/* Reads the frontend of R, which is to be changed, and sets the request's result. Errors of the get. */
MUST_CHECK int store_frontend_find_own(struct store_frontend_request *r, struct store_tx *tx,
                                       struct stored_frontend *ret_stored, struct error *error);

/* Checks that the normalised RECORD may replace STORED. Errors of the update, without their prefix. */
MUST_CHECK int store_frontend_check_update(const struct store_frontend_request *r,
                                           struct store_tx *tx,
                                           const struct stored_frontend *stored,
                                           struct frontend_record *record, struct error *error);

/* Replaces CURRENT by RECORD without a check, and logs that. IS_ADOPTED: this transaction has given
 * CURRENT its owner. Errors of frontend_record_update(). */
MUST_CHECK int store_frontend_replace(struct store_tx *tx, const struct network *network,
                                      const struct frontend_record *current,
                                      struct frontend_record *record, bool is_adopted,
                                      struct error *error);

/* Finds the network of R. Errors of the list. */
MUST_CHECK int store_frontend_find_network(const struct store_frontend_request *r,
                                           struct store_tx *tx, struct store_projects *ret_projects,
                                           struct network *ret_network, struct error *error);

/* A body of /2.0 loses its keys with empty values before the rules see them. ERROR_INVALID: such a key
 * in the body of R is unknown. */
MUST_CHECK int store_frontend_check_empty_keys(const struct store_frontend_request *r,
                                               struct error *error);

/* store_tx_log() for the change from FORMER to RECORD, both with their owners. One may be NULL. */
MUST_CHECK int store_frontend_log(struct store_tx *tx, const struct network *network,
                                  const struct frontend_record *former,
                                  const struct frontend_record *record, struct error *error);

#endif

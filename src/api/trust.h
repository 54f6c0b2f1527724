/* trust.h - the rights of this member's clients of HTTPS, as far as this member knows them.
 *
 * They admit a call; its transaction then reads them anew. The member remembers each trusted client
 * while it is connected. Five times a second it compares their rights with its own database and with the
 * leader's, because it may lag or have none. It closes the connections of a client that has lost a
 * right. All functions run on the loop. */
#ifndef LBSTATE_API_TRUST_H
#define LBSTATE_API_TRUST_H

#include "api/api.h"

struct json_t;

#define TRUST_PATH "/internal/cluster/rights"

/* The connections of one certificate; see https.h. */
struct trust_port {
    bool (*has_client)(const struct api *api, const char *fingerprint);
    void (*close_client)(struct api *api, const char *fingerprint);
};

/* Sets api->trust. ERROR_NO_MEMORY. */
MUST_CHECK int trust_open(struct api *api, struct trust_port port, struct error *error);

/* Must be called before watchers_close(). api->trust may be NULL. */
void trust_close(struct api *api);

/* Returns the newest rights of FINGERPRINT that this member knows, in ARENA. They are at least as new
 * as its database. NULL: it knows none, must first ask the leader, or has no memory. */
const struct rights *trust_get(struct api *api, const char *fingerprint, struct arena *arena);

/* Makes trust_get() return NULL for FINGERPRINT until the next trust_note(). That isn't stored, because
 * after a start the port opens only with a leader. */
void trust_doubt(struct api *api, const char *fingerprint);

/* Remembers that a linearizable read has found RIGHTS for FINGERPRINT at REVISION. Must be called before
 * they admit a call. False: out of memory, or the daemon stops. */
bool trust_note(struct api *api, const char *fingerprint, const struct rights *rights,
                int64_t revision);

/* Writes {"type", "restricted", "projects"}, as GET /2.0 and TRUST_PATH have them. */
void trust_write_rights(struct json_writer *w, const struct rights *rights);

/* Reads such an object into ARENA. NULL: JSON is none, or there is no memory. */
const struct rights *trust_read_rights(struct json_t *json, struct arena *arena);

#endif

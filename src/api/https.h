/* https.h - HTTPS for clients: keeps this member's port (https_port.h) as the database says.
 *
 * A member reads its address and the server's certificate from its own copy. After a start that copy
 * may have a replaced key or an address that was unset, so the member first asks the leader. A member
 * without a vote keeps asking while its copy doesn't change, because it may be a spare. All functions
 * run on the loop, also while api->https is NULL. */
#ifndef LBSTATE_API_HTTPS_H
#define LBSTATE_API_HTTPS_H

#include "api/api.h"
#include "records/cluster/https.h"

#define HTTPS_GRACE_MS 250

/* Requests of one restricted certificate that a member carries out at the same time. */
#define HTTPS_TENANT_REQUESTS_MAX 128

/* Opens api->https. API has its store and its cluster. HANDLER gets the clients' requests, with API
 * as its data. ERROR_NO_MEMORY. */
MUST_CHECK int https_open(struct api *api, http_handler handler, struct error *error);

/* Stops listening, and answers the requests in progress for DRAIN_MS. Calls STOPPED on the loop,
 * maybe before it returns. */
void https_stop(struct api *api, unsigned drain_ms, void (*stopped)(void *data), void *data);

/* After STOPPED: closes the watches and WebSockets that are left, and api->https. */
void https_close(struct api *api);

/* Closes this member's connections of the certificate with FINGERPRINT, also watches and WebSockets;
 * NULL: those of all clients. If one of them waits for an answer, they read no further request, and
 * end within HTTPS_GRACE_MS. */
void https_close_client(struct api *api, const char *fingerprint);

/* True: the certificate with FINGERPRINT has a connection to this member, also a watch or a WebSocket.
 * Looks at each one. */
bool https_has_client(const struct api *api, const char *fingerprint);

/* ERROR_UNAVAILABLE: CALL is one request too many of a restricted certificate. */
MUST_CHECK int https_check_quota(const struct api_call *call, struct error *error);

/* The connections of remote clients. */
void https_get_metrics(const struct api *api, struct tunnel_metrics *ret_metrics);

/* Reads the ends of the certificates from this member's copy. They are 0 if it can't be read, and on
 * a member without a vote, whose copy may stand still. */
struct https_ends https_get_ends(const struct api *api);

/* The cluster is about to listen on ADDRESS, and comes first. Frees that port. */
void https_make_way(struct api *api, const char *address);

/* True: this member knows that its core.https_address isn't ADDRESS. */
bool https_differs(const struct api *api, const char *address);

/* Answers a write of REVISION as response_empty() does, once this member's port follows it, but
 * within two seconds. So the client can use the port at once. */
void https_respond_when_applied(struct api_call *call, int64_t revision);

/* Writes the members of `environment` in GET /1.0: the addresses; the certificate, if there is one;
 * and why core.https_address opens no port, if so. */
void https_write_environment(const struct api_call *call, struct json_writer *w);

#endif

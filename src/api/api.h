/* api.h - the REST API: from a request to a handler, and back.
 *
 * All functions run on the loop's thread, except those that struct request_type (relay/relay.h)
 * assigns to a thread of the store. A handler decodes the request, makes the checks that need no stored data, submits one
 * transaction to the store, and answers when that is done. */
#ifndef LBSTATE_API_API_H
#define LBSTATE_API_API_H

#include "api/renewal_limit.h"
#include "api/watch/event_sockets.h"
#include "api/events.h"
#include "api/host.h"
#include "api/operations.h"
#include "api/relay/read_revision.h"
#include "api/relay/ticket.h"
#include "base/buffer.h"
#include "base/json_writer.h"
#include "base/observer.h"
#include "cluster/cluster.h"
#include "http/http.h"
#include "records/backends/overdue_leases.h"
#include "rules/records/etag.h"
#include "rules/records/rights.h"
#include "store/change_reader.h"
#include "store/store.h"

#include <stdbool.h>
#include <stdint.h>

/* Time limits of a request. The default, for clients that set none, is Incus'. */
#define API_TIMEOUT_MS_DEFAULT (30 * 1000)
#define API_TIMEOUT_MS_MIN     100
#define API_TIMEOUT_MS_MAX     (3600 * 1000)

#define API_PARAMS_MAX 3 /* Variable segments of a path. */

struct answer;
struct answer_cache;
struct answer_item;
struct assigner;
struct expirer;
struct https;
struct lease_table;
struct listing;
struct offline_cache;
struct recorder;
struct rpcs;
struct text_cache;
struct trust;
struct watchers;
struct change_feed;
struct collection;
struct lifecycle_change;
struct relay;
struct request_type;
struct route;
struct leadership;
struct node;
struct peer_request;
struct peers;

/* Owned by the daemon; outlives the HTTP server. */
struct api {
    struct cluster *cluster; /* NULL until the cluster is open, and after it is closed. */
    struct store *store;
    struct leadership *leadership; /* This and PEERS are NULL if there is no cluster. */
    struct peers *peers;
    struct peers *remote_peers;    /* Relays the requests of remote clients. */
    struct node *node;             /* May be NULL. */
    struct observer *observer;     /* Metrics of SQL statements. */
    struct observer *requests;     /* Metrics of requests to the store, by name. */
    struct answer_cache *answers;  /* NULL: responses aren't cached. */
    struct text_cache *texts;      /* NULL: the texts of records aren't kept. */
    struct offline_cache *offline; /* NULL: each status counts the offline targets. */
    struct http_server *http;      /* The server of this API; set while it runs. */
    uv_loop_t *loop;
    const char *engine;    /* For example "cowsql 1.15.8". */
    const char *state_dir; /* To measure its size. */
    uint64_t started_us;   /* When the process started; monotonic. */
    unsigned timeout_ms;
    struct host_figures host; /* The last measurement; valid if MEASURED. */
    bool measured;
    /* At most one measurement runs: the engine needs the loop's thread pool, too. */
    bool measuring;
    struct operations operations; /* The latest ones, all finished. */
    struct change_feed *feed;     /* This and WATCHERS are set by watchers_open(). */
    struct watchers *watchers;
    /* Called after a committed write, before it is answered. Set by watchers_open(); may be NULL. */
    void (*on_write)(struct api *api);
    struct change_reader change_log; /* See api_change_log(). */
    struct assigner *assigner;       /* Set by assigner_open(); may be NULL. */
    struct recorder *recorder;       /* Set by recorder_open(); may be NULL. */
    struct expirer *expirer;         /* This and the next are set by expirer_open(); may be NULL. */
    struct lease_table *backend_leases; /* Only the transactions of writes may use it. */
    struct overdue_leases overdue;      /* As the expirer has last found them. */
    struct renewal_limit renewals;
    struct trust *trust;      /* Set by trust_open(); may be NULL. */
    struct https *https;      /* Set by https_open(); may be NULL. */
    struct rpcs *rpcs;        /* Set by rpcs_open(); may be NULL. */
    struct listing *listings; /* The lists of connections that wait for the members. */
    /* The members that didn't answer when they were last asked for their lease; 0: a free slot. */
    int64_t silent_ids[MEMBERS_MAX];
    struct events events;
    struct event_sockets event_sockets;
    struct read_revision read_revision;
    struct tickets tickets;   /* Those that this member has issued. */
    char ticket[TICKET_SIZE]; /* The last one that it got; "": none. */
    /* Until this time (monotonic) the leader carries out reads, because this member's database lags,
     * is missing or may be damaged. */
    uint64_t lags_until_us;
    /* Takes a member's notice that it continues without this one (daemon/notice.h). True: the
     * sender is only a copy of that member. */
    bool (*on_notice)(void *data, uint64_t sender_id, bool in_place);
    void *notice_data;
    uint64_t id_prefix; /* Of request ids; 0: not chosen yet. */
    uint64_t n_ids;
    const char *isolation; /* As in struct cluster_options. */
    bool ready;            /* The store takes requests. */
    bool stopping;         /* Writes are refused. */
};

/* An answer that is being written; see response.h. */
struct response {
    struct buffer body;
    struct json_writer json;
};

/* The kinds of clients. Each is one bit, so that a route can name several. */
enum api_caller {
    CALLER_ADMIN = 1 << 0,  /* A client of the first socket. */
    CALLER_READER = 1 << 1, /* A client of the read-only socket. */
    CALLER_MEMBER = 1 << 2, /* Another member. It checks its own clients before it relays. */
    CALLER_TOKEN = 1 << 3,  /* A node that has only a join token. */

    /* Clients of the port for HTTPS; route_caller() tells which kind a request is of. */
    CALLER_REMOTE_ADMIN = 1 << 4,
    CALLER_REMOTE_READER = 1 << 5, /* A GET with a read-only certificate for all projects. */
    CALLER_TENANT = 1 << 6,        /* A write with a restricted certificate. */
    CALLER_TENANT_READER = 1 << 7, /* A GET with a restricted certificate, also a read-only one. */
    CALLER_METRICS = 1 << 8,       /* A GET with a certificate for metrics. */
    CALLER_STRANGER = 1 << 9,      /* A GET without a trusted certificate. */
    CALLER_APPLICANT = 1 << 10,    /* A write without a certificate that may write. */
    CALLER_REGISTRANT = 1 << 11,   /* A write with a certificate for registration. */
};

/* A request in progress; lives in the arena of the HTTP request. */
struct api_call {
    void *data; /* For the handler. */
    struct api *api;
    struct http_request *http;
    enum api_caller caller;
    const struct route *route; /* NULL: the request has none. */
    bool is_get;               /* As the client sent it; a handler may change http->method. */
    /* Of a client of HTTPS, also if a member has relayed its request; "": it has no certificate.
     * NULL: the client is of another kind, and RIGHTS is NULL, too. */
    const char *fingerprint;
    /* As this member knew them when it admitted the call. A transaction must use tx->rights. A
     * relayed call has no rights until its transaction has run. */
    const struct rights *rights;
    const char *params[API_PARAMS_MAX];  /* Percent-decoded. */
    const char *project;                 /* "default" if the query names none. */
    const struct collection *collection; /* Of the route; NULL if it has none. */
    bool is_v2;                          /* The path is in /2.0. */

    /* Set by a handler before api_submit(), or by its PREPARE. They depend on the request's
     * content; its type has all else. */
    int64_t min_schema; /* The request can't run before this version (relay/relay_schema.c). */
    bool has_additions; /* The body has something of rules/keys/additions.h. */
    unsigned extra_ms;  /* Added to the daemon's time limit for requests. */
    unsigned topic;     /* Of a cached response that only some changes outdate (answer_cache.h). */
    const char
        *relay_target; /* The leader gets this target instead of the client's; may be NULL. */

    /* Set by the relay. */
    const struct request_type *type; /* Of the last api_submit(); NULL: there was none. */
    struct relay *relay;             /* Set while the store or the leader carries the call out. */
    /* A leader may have begun the request, which can't be looked up by its id (cluster_call.h). */
    bool is_repeated;
    /* Another member relayed the request, and this one has admitted it as the leader of TERM. */
    bool is_admitted;
    uint64_t term;
    /* For WRITE: an outdated response to the same target that can be refreshed; NULL: none. */
    const struct answer *outdated;

    /* Set by the type's WRITE, or by the handler when it answers. */
    struct response response;
    char etag[ETAG_SIZE];            /* "": none. */
    bool is_partial;                 /* RESPONSE is incomplete, so it isn't cached. */
    const struct answer_item *items; /* Of a list that can be refreshed. */
    size_t n_items;
};

/* The limits of a server whose clients may write. */
struct http_limits api_http_limits(void);

/* An http_server_options.error_body: writes the error in the form of the version in PATH. */
const char *api_error_body(const char *path, unsigned status, const char *message,
                           struct buffer *body);

/* Returns zeroed memory of the call. On failure it answers the call and returns NULL. An answer
 * ends the call, and frees all its memory. */
void *api_alloc(struct api_call *call, size_t size);

/* Answers with an error and ends the call. */
void api_fail(struct api_call *call, enum error_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* True: this server is in a cluster. */
bool api_is_clustered(const struct api *api);

/* The name of this member; "none" without a cluster, as in Incus. */
const char *api_location(const struct api *api);

/* Returns the id of the member that ?target= names, or else of the one whose client sent CALL.
 * 0: the API has no cluster. */
uint64_t api_target_id(const struct api_call *call);

/* Returns the reader of this member's change log, which all on the loop share. It may be used only
 * while api->feed exists, whose end closes it. */
struct change_reader *api_change_log(struct api *api);

/* True: the method is PATCH, so fields that the body omits keep their values. */
bool api_is_patch(const struct api_call *call);

/* True: the query has recursion= with an integer above 0. */
bool api_is_recursive(const struct api_call *call);

#endif

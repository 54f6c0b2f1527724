#include "config.h"

#include "client/transfer.h"

#include "base/clock.h"
#include "base/json_read.h"
#include "client/envelope.h"
#include "client/fail.h"
#include "client/path.h"
#include "client/remote.h"

#include <assert.h>
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* The host isn't resolved. Incus' client sends the same one. */
#define URL "http://unix.socket"

#define ETAG_SIZE_MAX 256

/* A transaction may exceed LBSTATE_BODY_SIZE_MAX by so much, so that the largest record fits. */
#define TRANSACTION_EXTRA_SIZE ((size_t)64 * 1024)

/* Whether TEXT may be part of a header field, or of a request target. */
static bool printable(const char *text, bool allow_blank)
{
    for (const char *p = text; *p != '\0'; p++) {
        unsigned char c = (unsigned char)*p;

        if (c < 0x20 || c >= 0x7f || (c == ' ' && !allow_blank)) {
            return false;
        }
    }
    return true;
}

static int check_request(const struct lbstate_request *request, struct lbstate_error *error)
{
    static const char *const methods[] = {"GET", "POST", "PUT", "PATCH", "DELETE"};
    bool known = false;
    size_t body_size_max = (size_t)LBSTATE_BODY_SIZE_MAX;

    for (size_t i = 0; request->method != NULL && i < sizeof methods / sizeof methods[0]; i++) {
        known = known || strcmp(methods[i], request->method) == 0;
    }
    if (!known) {
        return client_fail(error, LBSTATE_INVALID,
                           "The method must be GET, POST, PUT, PATCH or DELETE");
    }
    if (request->path == NULL || request->path[0] != '/' || !printable(request->path, false) ||
        strchr(request->path, '#') != NULL) {
        return client_fail(error, LBSTATE_INVALID,
                           "The path must start with / and be percent-encoded");
    }
    if (strlen(request->path) > LBSTATE_PATH_SIZE_MAX) {
        return client_fail(error, LBSTATE_INVALID, "The path is longer than %d bytes",
                           LBSTATE_PATH_SIZE_MAX);
    }
    if (request->project != NULL &&
        (request->project[0] == '\0' || strlen(request->project) > TRANSFER_NAME_SIZE_MAX)) {
        return client_fail(error, LBSTATE_INVALID,
                           "The name of the project must have 1 to %d bytes",
                           TRANSFER_NAME_SIZE_MAX);
    }
    if (request->if_match != NULL &&
        (!printable(request->if_match, true) || strlen(request->if_match) > ETAG_SIZE_MAX)) {
        return client_fail(error, LBSTATE_INVALID, "The ETag isn't one that the daemon returned");
    }
    if (request->timeout_ms > LBSTATE_TIMEOUT_MAX_MS) {
        return client_fail(error, LBSTATE_INVALID, "The timeout is longer than a day");
    }
    if (strcmp(request->path, "/2.0/transactions") == 0) {
        body_size_max += TRANSACTION_EXTRA_SIZE;
    }
    if (request->body != NULL && strlen(request->body) > body_size_max) {
        return client_fail(error, LBSTATE_TOO_LARGE,
                           "The request is larger than the limit of %zu bytes", body_size_max);
    }
    return LBSTATE_OK;
}

/* Other answers are kept, because they have an error message. */
static bool is_streamed(const struct transfer *transfer)
{
    long status = 0;

    if (transfer->take != NULL) {
        curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    }
    return status == 200;
}

static size_t take_answer(char *data, size_t size, size_t count, void *user_data)
{
    struct transfer *transfer = user_data;

    (void)size; /* Always 1. */
    transfer->heard_us = clock_monotonic_us();
    if (is_streamed(transfer)) {
        transfer->has_streamed = true;
        return transfer->take(transfer->take_data, data, count) ? count : 0;
    }
    if (count > transfer->settings->answer_size - transfer->answer.size) {
        transfer->answer_too_large = true;
        return 0;
    }
    buffer_append(&transfer->answer, data, count);
    return buffer_failed(&transfer->answer) ? 0 : count;
}

static size_t take_header(char *data, size_t size, size_t count, void *user_data)
{
    (void)size; /* Always 1. */
    return answer_headers_read(user_data, data, count) ? count : 0;
}

static bool add_header(struct transfer *transfer, const char *name, const char *value)
{
    struct buffer line = {0};
    struct curl_slist *list = NULL;
    const char *text;

    buffer_printf(&line, value[0] != '\0' ? "%s: %s" : "%s:%s", name, value);
    text = buffer_string(&line);
    if (text != NULL) {
        list = curl_slist_append(transfer->headers, text);
    }
    buffer_close(&line);
    if (list == NULL) {
        return false;
    }
    transfer->headers = list;
    return true;
}

static bool set_headers(struct transfer *transfer, const struct lbstate_request *request)
{
    if (transfer->body != NULL && !add_header(transfer, "Content-Type", "application/json")) {
        return false;
    }
    if (request->if_match != NULL && !add_header(transfer, "If-Match", request->if_match)) {
        return false;
    }
    /* A later daemon keeps the fields that this release doesn't know. A program may have replaced
     * User-Agent. */
    if (transfer->body != NULL && !add_header(transfer, "Lbstate-Library", PACKAGE_VERSION)) {
        return false;
    }
    /* Otherwise curl would ask for permission before it sends a large body. */
    return add_header(transfer, "Expect", "");
}

/* curl gets path and query as CURLOPT_REQUEST_TARGET, which it doesn't parse. If it parsed them, it
 * could lose the query without memory, as curl 7.88 does. */
static bool set_target(struct transfer *transfer, const struct lbstate_request *request)
{
    const struct transfer_settings *settings = transfer->settings;
    const char *project = request->project != NULL ? request->project : settings->project;
    struct buffer target = {0};
    const char *text;
    bool ok;

    buffer_append_string(&target, request->path);
    path_add_query(&target, "project", project);
    /* API 2.0 refuses this parameter. */
    path_add_query(&target, "target", transfer->is_v2 ? NULL : settings->target);
    text = buffer_string(&target);
    ok = text != NULL && curl_easy_setopt(transfer->easy, CURLOPT_REQUEST_TARGET, text) == CURLE_OK;
    buffer_close(&target);
    return ok;
}

/* Whether a write to PATH is a transaction of the store. The others change the cluster, are about one
 * member, or answer with a secret that isn't stored. */
static bool takes_key(const char *path)
{
    static const char *const starts[] = {"/2.0/", "/1.0/networks", "/1.0/projects",
                                         "/1.0/cluster/groups", "/1.0/certificates/"};

    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        if (strncmp(path, starts[i], strlen(starts[i])) == 0) {
            return true;
        }
    }
    return false;
}

/* curl sends the request a second time if a kept connection breaks. */
static void note_sending(struct transfer *transfer)
{
    transfer->was_lost |= transfer->is_sent && transfer->writes;
    transfer->is_sent = true;
}

// NOLINTNEXTLINE(readability-non-const-parameter): the type is curl's.
static int on_send(void *data, char *ip, char *own_ip, int port, int own_port)
{
    (void)ip;
    (void)own_ip;
    (void)port;
    (void)own_port;
    note_sending(data);
    return CURL_PREREQFUNC_OK;
}

// NOLINTNEXTLINE(readability-non-const-parameter): the type is curl's.
static int on_trace(CURL *easy, curl_infotype type, char *bytes, size_t size, void *data)
{
    (void)easy;
    (void)bytes;
    (void)size;
    if (type == CURLINFO_HEADER_OUT) {
        note_sending(data);
    }
    return 0;
}

/* Before 7.80, only curl's trace tells of each sending. There a head that leaves in two pieces counts
 * twice, which at worst turns a refusal into an unknown outcome. */
static bool watch_sending(struct transfer *transfer)
{
    CURL *easy = transfer->easy;

    if (curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_send) == CURLE_OK) {
        return curl_easy_setopt(easy, CURLOPT_PREREQDATA, transfer) == CURLE_OK;
    }
    return curl_easy_setopt(easy, CURLOPT_DEBUGFUNCTION, on_trace) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_DEBUGDATA, transfer) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_VERBOSE, 1L) == CURLE_OK;
}

/* Also prevents that curl uses the proxies of the environment, and installs signal handlers. */
static bool set_options(struct transfer *transfer, const struct lbstate_request *request)
{
    CURL *easy = transfer->easy;
    const struct transfer_settings *settings = transfer->settings;
    bool ok = true;

    if (settings->remote == NULL) {
        ok = ok && curl_easy_setopt(easy, CURLOPT_URL, URL) == CURLE_OK;
        ok = ok && curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, settings->socket) == CURLE_OK;
    } else {
        ok = ok && watch_sending(transfer);
    }
    ok = ok && curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_USERAGENT, settings->user_agent) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_HTTPHEADER, transfer->headers) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, take_header) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_HEADERDATA, &transfer->answer_headers) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_answer) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_WRITEDATA, transfer) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_PRIVATE, transfer) == CURLE_OK;
    if (transfer->body != NULL) {
        ok = ok && curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE,
                                    (curl_off_t)strlen(transfer->body)) == CURLE_OK;
        ok = ok && curl_easy_setopt(easy, CURLOPT_POSTFIELDS, transfer->body) == CURLE_OK;
    }
    if (transfer->writes && !transfer->takes_key) {
        /* If a kept connection is dead, curl sends the request again by itself, although it may
         * have been carried out. With a new connection curl doesn't do that. */
        ok = ok && curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L) == CURLE_OK;
        ok = ok && curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L) == CURLE_OK;
    }
    return ok;
}

int transfer_new(const struct transfer_settings *settings, const struct lbstate_request *request,
                 struct transfer **ret_transfer, struct lbstate_error *error)
{
    struct transfer *transfer;
    int rv = check_request(request, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    transfer = calloc(1, sizeof *transfer);
    if (transfer == NULL) {
        return client_no_memory(error);
    }
    queue_init(&transfer->link);
    transfer->settings = settings;
    transfer->timeout_ms = request->timeout_ms != 0 ? request->timeout_ms : settings->timeout_ms;
    transfer->writes = strcmp(request->method, "GET") != 0;
    transfer->place = settings->socket;
    transfer->takes_key = settings->remote != NULL && takes_key(request->path);
    transfer->raw = request->raw != 0;
    transfer->is_v2 =
        strcspn(request->path + 1, "/?") == 3 && strncmp(request->path, "/2.0", 4) == 0;
    transfer->easy = curl_easy_init();
    if (transfer->easy == NULL) {
        goto err_after_alloc;
    }
    if (request->body != NULL) {
        transfer->body = strdup(request->body);
        if (transfer->body == NULL) {
            goto err_after_alloc;
        }
    }
    if (!set_headers(transfer, request) || !set_target(transfer, request) ||
        !set_options(transfer, request)) {
        goto err_after_alloc;
    }
    *ret_transfer = transfer;
    return LBSTATE_OK;

err_after_alloc:
    transfer_free(transfer);
    return client_no_memory(error);
}

bool transfer_set_key(struct transfer *transfer, const char *key)
{
    transfer->has_key = true;
    return add_header(transfer, "Idempotency-Key", key) &&
           curl_easy_setopt(transfer->easy, CURLOPT_HTTPHEADER, transfer->headers) == CURLE_OK;
}

bool transfer_aim(struct transfer *transfer, size_t member)
{
    struct remote *remote = transfer->settings->remote;

    assert(member < remote->n_addresses && !transfer->has_streamed);
    transfer->member = member;
    transfer->place = remote->addresses[member];
    transfer->heard_us = clock_monotonic_us();
    transfer->is_sent = false;
    answer_headers_clear(&transfer->answer_headers);
    buffer_reset(&transfer->answer);
    return remote_set_options(remote, member, transfer->easy);
}

void transfer_keep_schema(struct transfer *transfer, bool keeps)
{
    static char line[] = "Lbstate-Keep-Schema: 1";

    transfer->keep_schema = (struct curl_slist){keeps ? line : NULL, transfer->headers};
    /* curl only stores the pointer, which can't fail. */
    curl_easy_setopt(transfer->easy, CURLOPT_HTTPHEADER,
                     keeps ? &transfer->keep_schema : transfer->headers);
}

bool transfer_needs_schema(const struct transfer *transfer, CURLcode result)
{
    long status = 0;

    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    return transfer->keep_schema.data != NULL && result == CURLE_OK && status == 428;
}

void transfer_restart(struct transfer *transfer)
{
    transfer->deadline_us = 0;
    transfer->is_sent = false;
    answer_headers_clear(&transfer->answer_headers);
    buffer_reset(&transfer->answer);
}

/* Never returns 0, which means no limit for curl. */
static long left_ms(const struct transfer *transfer)
{
    const uint64_t now_us = clock_monotonic_us();

    return transfer->deadline_us >= now_us + 1000 ? (long)((transfer->deadline_us - now_us) / 1000)
                                                  : 1;
}

void transfer_limit_connect(struct transfer *transfer, unsigned limit_ms)
{
    const long ms = left_ms(transfer);

    curl_easy_setopt(transfer->easy, CURLOPT_CONNECTTIMEOUT_MS,
                     ms < (long)limit_ms ? ms : (long)limit_ms);
}

void transfer_begin(struct transfer *transfer)
{
    if (transfer->deadline_us == 0) {
        transfer->deadline_us = clock_monotonic_us() + (uint64_t)transfer->timeout_ms * 1000;
    }
    transfer->refused_for_now = false;
    transfer->connect_errno = 0;
    /* Numbers can't fail. */
    if (transfer->take != NULL) {
        transfer_limit_connect(transfer, transfer->timeout_ms);
        curl_easy_setopt(transfer->easy, CURLOPT_LOW_SPEED_LIMIT, 1L);
        curl_easy_setopt(transfer->easy, CURLOPT_LOW_SPEED_TIME,
                         (long)(transfer->timeout_ms + 999) / 1000);
    } else {
        curl_easy_setopt(transfer->easy, CURLOPT_TIMEOUT_MS, left_ms(transfer));
    }
}

/* Returns the errno of connect(2) to the socket; 0: it accepts connections. */
static int probe(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int rv = 0;

    if (fd < 0) {
        return errno;
    }
    assert(strlen(path) < sizeof address.sun_path); /* lbstate_open() has checked the length. */
    memcpy(address.sun_path, path, strlen(path));
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        rv = errno;
    }
    close(fd);
    return rv;
}

bool transfer_may_retry(struct transfer *transfer, CURLcode result)
{
    if (result != CURLE_COULDNT_CONNECT || transfer->settings->remote != NULL) {
        return false;
    }
    transfer->connect_errno = probe(transfer->place);
    transfer->refused_for_now = transfer->connect_errno == EAGAIN || transfer->connect_errno == 0;
    return transfer->refused_for_now && clock_monotonic_us() < transfer->deadline_us;
}

void transfer_free(struct transfer *transfer)
{
    if (transfer == NULL) {
        return;
    }
    curl_easy_cleanup(transfer->easy);
    curl_slist_free_all(transfer->headers);
    answer_headers_clear(&transfer->answer_headers);
    buffer_close(&transfer->answer);
    buffer_close(&transfer->attempts.faults);
    free(transfer->body);
    free(transfer);
}

/* There is no memory for the answer, so the outcome of a write is unknown. */
static int no_memory_for_answer(const struct transfer *transfer, struct lbstate_error *error)
{
    return transfer->writes ? client_unknown_outcome(error, "out of memory")
                            : client_no_memory(error);
}

const char *transfer_reason(const struct transfer *transfer, CURLcode result)
{
    long number = transfer->connect_errno;

    if (result == CURLE_PEER_FAILED_VERIFICATION) {
        return REMOTE_OTHER_CERTIFICATE;
    }
    if (result == CURLE_SSL_CONNECT_ERROR) {
        return "the handshake of TLS 1.3 has failed";
    }
    if (result == CURLE_SSL_CERTPROBLEM) {
        return REMOTE_WEAK_CERTIFICATE;
    }
    if (result == CURLE_COULDNT_CONNECT && transfer->settings->remote != NULL) {
        curl_easy_getinfo(transfer->easy, CURLINFO_OS_ERRNO, &number);
    }
    return number != 0 ? strerror((int)number) : curl_easy_strerror(result);
}

/* There was no complete answer. The error depends on whether the daemon may have got the request,
 * and whether the request writes. */
static int broken(struct transfer *transfer, CURLcode result, struct lbstate_error *error)
{
    bool no_memory = result == CURLE_OUT_OF_MEMORY || buffer_failed(&transfer->answer) ||
                     transfer->answer_headers.lacks_memory;
    const char *reason = transfer_reason(transfer, result);
    long sent = transfer->is_sent;

    if (transfer->settings->remote == NULL) {
        curl_easy_getinfo(transfer->easy, CURLINFO_REQUEST_SIZE, &sent);
    }
    if (sent > 0 && transfer->writes) {
        if (result == CURLE_OPERATION_TIMEDOUT) {
            reason = "no answer in time";
        } else if (transfer->answer_too_large) {
            reason = "the answer is too large";
        } else if (no_memory) {
            reason = "out of memory";
        }
        return client_unknown_outcome(error, reason);
    }
    if (transfer->answer_too_large) {
        return client_fail(error, LBSTATE_TOO_LARGE, "The answer is larger than %zu bytes",
                           transfer->settings->answer_size);
    }
    if (no_memory) {
        return client_no_memory(error);
    }
    if (result == CURLE_OPERATION_TIMEDOUT || transfer->refused_for_now) {
        return client_fail(error, LBSTATE_TIMEOUT, "lbstated on %s didn't answer in time",
                           transfer->place);
    }
    if (result == CURLE_UNSUPPORTED_PROTOCOL || result == CURLE_WEIRD_SERVER_REPLY) {
        return client_fail(error, LBSTATE_PROTOCOL, "What listens on %s doesn't speak HTTP/1.1",
                           transfer->place);
    }
    if (result == CURLE_GOT_NOTHING || result == CURLE_SEND_ERROR || result == CURLE_RECV_ERROR) {
        return client_fail(error, LBSTATE_UNREACHABLE,
                           "lbstated on %s closed the connection without an answer",
                           transfer->place);
    }
    if (result == CURLE_PARTIAL_FILE) {
        return client_fail(error, LBSTATE_UNREACHABLE,
                           "lbstated on %s closed the connection in the middle of its answer",
                           transfer->place);
    }
    return client_fail(error, LBSTATE_UNREACHABLE, "Can't reach lbstated on %s: %s",
                       transfer->place, reason);
}

const char *transfer_header(const struct transfer *transfer, enum answer_header name)
{
    return transfer->answer_headers.values[name];
}

/* If there is no such header, *RET_VALUE doesn't change. */
static bool copy_header(struct transfer *transfer, enum answer_header name, char **ret_value)
{
    const char *value = transfer_header(transfer, name);

    if (value == NULL) {
        return true;
    }
    *ret_value = strdup(value);
    return *ret_value != NULL;
}

bool transfer_is_unknown(struct transfer *transfer)
{
    /* The envelope can't express this. */
    const char *outcome = transfer_header(transfer, ANSWER_HEADER_OUTCOME);

    return outcome != NULL && strcmp(outcome, "unknown") == 0;
}

/* Returns the error that the daemon has answered with. MESSAGE may be empty. */
static int refused(struct transfer *transfer, long status, const char *message,
                   struct lbstate_error *error)
{
    error->code = transfer_is_unknown(transfer) ? LBSTATE_UNKNOWN_OUTCOME : LBSTATE_REFUSED;
    error->http_status = (int)status;
    client_copy_text(error->message, sizeof error->message,
                     message[0] != '\0' ? message
                                        : "The daemon returned an error without a message");
    return (int)error->code;
}

static int not_understood(struct transfer *transfer, long status, struct lbstate_error *error)
{
    if (transfer->writes && status >= 200 && status < 300) {
        return client_fail(
            error, LBSTATE_UNKNOWN_OUTCOME,
            "Whether the change was made is unknown: the answer on %s isn't from lbstated",
            transfer->place);
    }
    return client_fail(error, LBSTATE_PROTOCOL,
                       "What listens on %s isn't lbstated: HTTP status "
                       "%ld without Incus' envelope",
                       transfer->place, status);
}

/* Reads the problem details of API 2.0. A daemon without that API answers with an envelope. */
static int read_problem(struct transfer *transfer, long status,
                        const struct lbstate_response *response, struct lbstate_error *error)
{
    json_error_t reason;
    json_t *json = json_read(response->metadata, response->metadata_size, JSON_ALLOW_NUL, &reason);
    const char *detail = json_string_value(json_object_get(json, "detail"));
    const json_t *operation = json_object_get(json, "operation");
    struct lbstate_problem *problem = transfer->problem;
    int rv;

    if (json == NULL && json_error_code(&reason) == json_error_out_of_memory) {
        return no_memory_for_answer(transfer, error);
    }
    if (detail == NULL) {
        detail = json_string_value(json_object_get(json, "error"));
        if (detail != NULL && status == 404) {
            detail = "This lbstated has no API 2.0: upgrade it";
        }
    }
    rv = detail != NULL ? refused(transfer, status, detail, error)
                        : not_understood(transfer, status, error);
    if (problem != NULL) {
        client_copy_text(problem->field, sizeof problem->field,
                         json_string_value(json_object_get(json, "field")));
        problem->operation = json_is_integer(operation) ? (int)json_integer_value(operation) : -1;
    }
    json_decref(json);
    return rv;
}

/* Narrows the metadata of RESPONSE from the whole body to that of the envelope. */
static int open_envelope(struct transfer *transfer, long status, struct lbstate_response *response,
                         struct lbstate_error *error)
{
    struct envelope envelope;

    if (!envelope_parse(response->metadata, response->metadata_size, &envelope)) {
        return not_understood(transfer, status, error);
    }
    if (envelope.is_error || status >= 400) {
        return refused(transfer, status, envelope.error, error);
    }
    response->metadata = envelope.metadata;
    response->metadata_size = envelope.metadata_size;
    return LBSTATE_OK;
}

/* RESPONSE has the whole body. */
static int read_answer(struct transfer *transfer, long status, struct lbstate_response *response,
                       struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    if (!transfer->is_v2) {
        rv = open_envelope(transfer, status, response, error);
    } else if (status >= 400) {
        rv = read_problem(transfer, status, response, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (status < 200 || status > 299) {
        return not_understood(transfer, status, error);
    }
    if (response->metadata_size == 0) {
        free(response->private_body);
        response->private_body = strdup("null");
        response->metadata = response->private_body;
        response->metadata_size = strlen("null");
    }
    if (response->metadata == NULL || !copy_header(transfer, ANSWER_HEADER_ETAG, &response->etag) ||
        !copy_header(transfer, ANSWER_HEADER_LOCATION, &response->location)) {
        return no_memory_for_answer(transfer, error);
    }
    return LBSTATE_OK;
}

int transfer_outcome(struct transfer *transfer, CURLcode result,
                     struct lbstate_response *ret_response, struct lbstate_error *error)
{
    struct lbstate_response response = {0};
    long status = 0;
    int rv;

    if (result != CURLE_OK) {
        return broken(transfer, result, error);
    }
    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    if (is_streamed(transfer)) {
        ret_response->http_status = (int)status;
        return LBSTATE_OK;
    }
    if (buffer_string(&transfer->answer) == NULL) {
        return no_memory_for_answer(transfer, error);
    }
    response.http_status = (int)status;
    response.private_body = buffer_detach(&transfer->answer, &response.metadata_size);
    response.metadata = response.private_body;
    rv = transfer->raw ? LBSTATE_OK : read_answer(transfer, status, &response, error);
    if (rv != LBSTATE_OK) {
        lbstate_response_close(&response);
        return rv;
    }
    *ret_response = response;
    return LBSTATE_OK;
}

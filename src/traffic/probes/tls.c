#include "traffic/probes/tls.h"

#include "base/clock.h"
#include "base/queue.h"
#include "base/thread.h"
#include "base/xalloc.h"
#include "traffic/probes/exchange.h"

#include <assert.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>

#define RESUMPTION_US (TLS_RESUMPTION_MS * UINT64_C(1000))
#define PAUSE_US      (30 * RESUMPTION_US) /* No resumption for so long after one has failed. */

struct tls_thread {
    uv_async_t async;
    pthread_t id;
    SSL_CTX *context; /* Only the thread uses it. NULL until it is needed. */

    pthread_mutex_t lock; /* For the members below, and the sessions' LINK and IS_WAITING. */
    pthread_cond_t has_work;
    struct queue begun;
    struct queue fresh;
    struct queue done;
    bool stops;
};

struct tls_trust {
    size_t n_users;    /* The reference count. Only the loop's thread uses it. */
    X509_STORE *store; /* The TLS thread parses PEM into it when it is first needed. */
    char pem[];
};

struct tls_session {
    struct tls_thread *thread;
    struct queue link;
    bool is_waiting; /* The session is queued, and the TLS thread hasn't taken it yet. */

    /* Only for the loop. */
    void (*on_step)(void *data); /* NULL: the session is closed, and freed after its step. */
    void *data;
    bool is_busy;
    uint64_t step_started_us;
    uint64_t own_us;
    struct tls_ticket *ticket; /* Borrowed until the session is closed, or NULL. */
    uint64_t created_us;

    /* The members below belong to the TLS thread while IS_BUSY is true. */
    struct tls_trust *trust;
    SSL_SESSION *offer; /* The earlier session to resume, or NULL for a full handshake. */
    SSL *ssl;           /* NULL before the first step. */
    struct buffer input;
    struct buffer request;
    struct tls_output output;
    char name[];
};

/* -- On the thread --------------------------------------------------------- */

static SSL_CTX *new_context(void)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());

    if (context != NULL) {
        SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
        SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
        SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    }
    return context;
}

/* Returns a store that trusts each certificate in PEM, even if it is no root. NULL: no memory. */
static X509_STORE *new_store(const char *pem)
{
    X509_STORE *store = X509_STORE_new();
    BIO *text = BIO_new_mem_buf(pem, -1);
    bool ok =
        store != NULL && text != NULL && X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    X509 *certificate;

    while (ok && (certificate = PEM_read_bio_X509(text, NULL, NULL, (char[]){""})) != NULL) {
        ok = X509_STORE_add_cert(store, certificate) == 1;
        X509_free(certificate);
    }
    BIO_free(text);
    ERR_clear_error(); /* OpenSSL reports the end of the text as an error. */
    if (!ok) {
        X509_STORE_free(store);
        return NULL;
    }
    return store;
}

/* Sets the server name (SNI), and how the certificate is verified. False: out of memory. */
static bool set_checks(struct tls_session *s)
{
    struct tls_trust *trust = s->trust;
    struct ip ip;
    bool is_address = ip_parse(s->name, &ip);

    if (!is_address && SSL_set_tlsext_host_name(s->ssl, s->name) != 1) {
        return false;
    }
    if (trust == NULL) {
        return true;
    }
    trust->store = trust->store != NULL ? trust->store : new_store(trust->pem);
    SSL_set_verify(s->ssl, SSL_VERIFY_PEER, NULL);
    SSL_set_hostflags(s->ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    return trust->store != NULL && SSL_set1_verify_cert_store(s->ssl, trust->store) == 1 &&
           (is_address ? X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(s->ssl), s->name)
                       : X509_VERIFY_PARAM_set1_host(SSL_get0_param(s->ssl), s->name, 0)) == 1;
}

static bool begin(struct tls_session *s)
{
    struct tls_thread *thread = s->thread;

    thread->context = thread->context != NULL ? thread->context : new_context();
    s->ssl = thread->context == NULL ? NULL : SSL_new(thread->context);
    if (s->ssl == NULL) {
        return false;
    }
    SSL_set0_rbio(s->ssl, BIO_new(BIO_s_mem()));
    SSL_set0_wbio(s->ssl, BIO_new(BIO_s_mem()));
    SSL_set_connect_state(s->ssl);
    return SSL_get_rbio(s->ssl) != NULL && SSL_get_wbio(s->ssl) != NULL && set_checks(s) &&
           (s->offer == NULL || SSL_set_session(s->ssl, s->offer) == 1);
}

/* Returns the result for OpenSSL's last error. Its text has no bytes that the target has sent. */
static struct probe_result describe_failure(const struct tls_session *s)
{
    struct probe_result result = {.decision = PROBE_FAILED, .cause = CAUSE_TLS};
    long decision = s->trust == NULL ? X509_V_OK : SSL_get_verify_result(s->ssl);
    unsigned long code = ERR_peek_error();
    const char *reason = ERR_reason_error_string(code);

    if (ERR_GET_REASON(code) == ERR_R_MALLOC_FAILURE) {
        return probe_result_of_errno(ENOMEM);
    }
    if (decision == X509_V_ERR_HOSTNAME_MISMATCH || decision == X509_V_ERR_IP_ADDRESS_MISMATCH) {
        snprintf(result.text, sizeof result.text,
                 "The certificate isn't for %.64s; healthcheck.http_host sets the name", s->name);
    } else if (decision != X509_V_OK) {
        snprintf(result.text, sizeof result.text, "The certificate fails healthcheck.tls_ca: %s",
                 X509_verify_cert_error_string(decision));
    } else {
        snprintf(result.text, sizeof result.text, "TLS has failed: %s",
                 reason != NULL ? reason : "unknown error");
    }
    return result;
}

/* Does the handshake, sends the request and reads the response, as far as the input allows. Returns
 * the result of the last call of OpenSSL, or 1 if the response's buffer is full. */
static int talk(struct tls_session *s)
{
    struct buffer *response = &s->output.response;
    int status = s->output.has_shaken_hands ? 1 : SSL_do_handshake(s->ssl);
    char data[EXCHANGE_RESPONSE_MAX];

    if (status == 1 && !s->output.has_shaken_hands) {
        s->output.has_shaken_hands = true;
        status = SSL_write(s->ssl, s->request.data, (int)s->request.size);
    }
    while (status > 0 && response->size < sizeof data) {
        status = SSL_read(s->ssl, data, (int)(sizeof data - response->size));
        xbuffer_append(response, data, status > 0 ? (size_t)status : 0);
    }
    return status;
}

static void run_step(struct tls_session *s)
{
    struct tls_output *output = &s->output;
    int size = (int)s->input.size;
    char data[4096];
    int status;

    ERR_clear_error();
    if ((s->ssl == NULL && !begin(s)) ||
        (size > 0 && BIO_write(SSL_get_rbio(s->ssl), s->input.data, size) != size)) {
        output->failure = probe_result_of_errno(ENOMEM);
        return;
    }
    buffer_reset(&s->input);
    status = SSL_get_error(s->ssl, talk(s));
    if (status == SSL_ERROR_ZERO_RETURN) {
        output->is_closed = true;
    } else if (status != SSL_ERROR_NONE && status != SSL_ERROR_WANT_READ) {
        output->failure = describe_failure(s);
    }
    while ((size = BIO_read(SSL_get_wbio(s->ssl), data, sizeof data)) > 0) {
        xbuffer_append(&output->to_send, data, (size_t)size);
    }
}

static void *run(void *data)
{
    struct tls_thread *thread = data;

    pthread_mutex_lock(&thread->lock);
    while (!thread->stops) {
        struct queue *queue = queue_empty(&thread->begun) ? &thread->fresh : &thread->begun;
        struct tls_session *session = queue_pop_object(queue, offsetof(struct tls_session, link));

        if (session == NULL) {
            thread_wait(&thread->has_work, &thread->lock, CLOCK_NEVER_US);
            continue;
        }
        session->is_waiting = false;
        pthread_mutex_unlock(&thread->lock);
        run_step(session);
        pthread_mutex_lock(&thread->lock);
        queue_push(&thread->done, &session->link);
        uv_async_send(&thread->async);
    }
    pthread_mutex_unlock(&thread->lock);
    SSL_CTX_free(thread->context);
    return NULL;
}

/* -- On the loop ----------------------------------------------------------- */

struct tls_trust *tls_trust_new(const char *pem)
{
    size_t size = strlen(pem) + 1;
    struct tls_trust *trust = xcalloc(1, sizeof *trust + size);

    trust->n_users = 1;
    memcpy(trust->pem, pem, size);
    return trust;
}

void tls_trust_release(struct tls_trust *trust)
{
    if (trust != NULL && --trust->n_users == 0) {
        X509_STORE_free(trust->store);
        free(trust);
    }
}

void tls_ticket_close(struct tls_ticket *ticket)
{
    SSL_SESSION_free(ticket->state);
    ticket->state = NULL;
}

static void free_session(struct tls_session *session)
{
    SSL_free(session->ssl);
    SSL_SESSION_free(session->offer);
    tls_trust_release(session->trust);
    buffer_close(&session->input);
    buffer_close(&session->request);
    buffer_close(&session->output.to_send);
    buffer_close(&session->output.response);
    free(session);
}

/* Calls the ON_STEP callback of each session whose input the TLS thread has processed (a *step*).
 * Sessions that finish meanwhile wait for the next call, so that they can't hold up the loop. */
static void on_done(uv_async_t *async)
{
    struct tls_thread *thread = async->data;
    struct queue done;

    queue_init(&done);
    pthread_mutex_lock(&thread->lock);
    queue_move(&done, &thread->done);
    pthread_mutex_unlock(&thread->lock);
    QUEUE_FOR_EACH_POP(struct tls_session, session, &done, link) {
        session->own_us += clock_monotonic_us() - session->step_started_us;
        session->is_busy = false;
        if (session->on_step == NULL) {
            free_session(session);
        } else {
            session->on_step(session->data);
        }
    }
}

static void on_closed(uv_handle_t *handle)
{
    struct tls_thread *thread = handle->data;

    pthread_cond_destroy(&thread->has_work);
    pthread_mutex_destroy(&thread->lock);
    free(thread);
}

struct tls_thread *tls_thread_start(uv_loop_t *loop)
{
    struct tls_thread *thread = xcalloc(1, sizeof *thread);
    struct error error;

    if (uv_async_init(loop, &thread->async, on_done) != 0) {
        free(thread);
        return NULL;
    }
    thread->async.data = thread;
    pthread_mutex_init(&thread->lock, NULL);
    thread_cond_init(&thread->has_work);
    queue_init(&thread->begun);
    queue_init(&thread->fresh);
    queue_init(&thread->done);
    if (thread_start(&thread->id, "lb-tls", run, thread, &error) != ERROR_NONE) {
        uv_close((uv_handle_t *)&thread->async, on_closed);
        return NULL;
    }
    return thread;
}

void tls_thread_stop(struct tls_thread *thread)
{
    if (thread == NULL) {
        return;
    }
    pthread_mutex_lock(&thread->lock);
    assert(queue_empty(&thread->begun) && queue_empty(&thread->fresh));
    thread->stops = true;
    pthread_cond_signal(&thread->has_work);
    pthread_mutex_unlock(&thread->lock);
    pthread_join(thread->id, NULL);
    on_done(&thread->async);
    uv_close((uv_handle_t *)&thread->async, on_closed);
}

static void take_ticket(struct tls_session *session, struct tls_ticket *ticket)
{
    session->ticket = ticket;
    session->created_us = clock_monotonic_us();
    if (session->created_us < ticket->expires_us) {
        session->offer = ticket->state;
        ticket->state = NULL;
    }
    tls_ticket_close(ticket);
}

struct tls_session *tls_session_new(struct tls_thread *thread, const struct tls_options *options)
{
    size_t name_size = strlen(options->name) + 1;
    struct tls_session *session = xcalloc(1, sizeof *session + name_size);

    session->thread = thread;
    session->on_step = options->on_step;
    session->data = options->data;
    session->trust = options->trust;
    if (session->trust != NULL) {
        session->trust->n_users++;
    }
    if (options->ticket != NULL) {
        take_ticket(session, options->ticket);
    }
    session->request = *options->request;
    buffer_init(options->request);
    memcpy(session->name, options->name, name_size);
    return session;
}

void tls_session_close(struct tls_session *session)
{
    if (session == NULL) {
        return;
    }
    session->on_step = NULL;
    pthread_mutex_lock(&session->thread->lock);
    if (session->is_waiting) {
        queue_remove(&session->link);
        session->is_busy = false;
    }
    pthread_mutex_unlock(&session->thread->lock);
    if (!session->is_busy) {
        free_session(session);
    }
}

void tls_session_step(struct tls_session *session, const void *data, size_t size)
{
    struct tls_thread *thread = session->thread;

    assert(!session->is_busy && session->output.failure.decision == PROBE_PENDING);
    xbuffer_append(&session->input, data, size);
    session->is_busy = true;
    session->step_started_us = clock_monotonic_us();
    pthread_mutex_lock(&thread->lock);
    session->is_waiting = true;
    queue_push(session->ssl != NULL ? &thread->begun : &thread->fresh, &session->link);
    pthread_mutex_unlock(&thread->lock);
    pthread_cond_signal(&thread->has_work);
}

struct tls_output *tls_session_output(struct tls_session *session)
{
    return session->is_busy ? NULL : &session->output;
}

void tls_session_note_success(struct tls_session *session)
{
    struct tls_ticket *ticket = session->ticket;

    assert(!session->is_busy && session->output.has_shaken_hands);
    if (ticket == NULL || session->created_us < ticket->paused_until_us ||
        !SSL_SESSION_is_resumable(SSL_get0_session(session->ssl))) {
        return;
    }
    /* Mark the session as properly closed, or SSL_free() would invalidate its ticket. */
    SSL_set_shutdown(session->ssl, SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN);
    assert(ticket->state == NULL);
    ticket->state = SSL_get1_session(session->ssl);
    if (!SSL_session_reused(session->ssl)) {
        ticket->expires_us = session->created_us + RESUMPTION_US;
    }
}

bool tls_session_note_failure(struct tls_session *session)
{
    assert(!session->is_busy);
    if (session->offer == NULL || session->ssl == NULL || session->output.has_shaken_hands) {
        return false;
    }
    session->ticket->paused_until_us = session->created_us + PAUSE_US;
    return true;
}

uint64_t tls_session_own_ms(const struct tls_session *session)
{
    uint64_t running_us = session->is_busy ? clock_monotonic_us() - session->step_started_us : 0;

    return (session->own_us + running_us) / 1000;
}

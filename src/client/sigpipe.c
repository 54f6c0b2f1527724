#include "client/sigpipe.h"

#include <pthread.h>
#include <sys/socket.h>

static pthread_once_t method_once = PTHREAD_ONCE_INIT;
static BIO_METHOD *method; /* Lives as long as the process. The data of such a BIO is its SSL. */

static int send_bytes(BIO *bio, const char *bytes, int size)
{
    const int n = (int)send(SSL_get_rfd(BIO_get_data(bio)), bytes, (size_t)size, MSG_NOSIGNAL);

    BIO_clear_retry_flags(bio);
    if (n < 0 && BIO_sock_should_retry(n)) {
        BIO_set_retry_write(bio);
    }
    return n;
}

static long control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio;
    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

static void make_method(void)
{
    method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "socket without SIGPIPE");
    if (method != NULL) {
        BIO_meth_set_write(method, send_bytes);
        BIO_meth_set_ctrl(method, control);
    }
}

/* This is the first moment at which we see the connection that curl has made. */
static void on_state(const SSL *connection, int where, int value)
{
    SSL *ssl = (SSL *)connection;
    BIO *bio;

    (void)value;
    if (where != SSL_CB_HANDSHAKE_START || BIO_method_type(SSL_get_wbio(ssl)) != BIO_TYPE_SOCKET) {
        return;
    }
    pthread_once(&method_once, make_method);
    bio = method != NULL ? BIO_new(method) : NULL;
    if (bio != NULL) {
        BIO_set_data(bio, ssl);
        BIO_set_init(bio, 1);
        SSL_set0_wbio(ssl, bio);
    }
}

void sigpipe_prevent(SSL_CTX *context)
{
    SSL_CTX_set_info_callback(context, on_state);
}

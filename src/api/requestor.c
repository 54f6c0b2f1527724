#include "api/requestor.h"

#include "rules/records/certificate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PREFIX "unix "
#define REMOTE "tls"

static bool is_printable(const char *text)
{
    for (; *text != '\0'; text++) {
        if ((unsigned char)*text < ' ' || *text == 0x7f) {
            return false;
        }
    }
    return true;
}

/* Parses "unix UID NAME". */
static bool parse(const char *text, struct requestor *requestor)
{
    size_t n_digits;
    unsigned long long uid;
    const char *rest;

    if (text == NULL || strncmp(text, PREFIX, strlen(PREFIX)) != 0) {
        return false;
    }
    text += strlen(PREFIX);
    n_digits = strspn(text, "0123456789");
    rest = text + n_digits;
    if (n_digits == 0 || n_digits > 10) {
        return false;
    }
    uid = strtoull(text, NULL, 10);
    if (uid > UINT32_MAX || rest[0] != ' ' || rest[1] == '\0' ||
        strlen(rest + 1) >= USER_NAME_SIZE || !is_printable(rest + 1)) {
        return false;
    }
    snprintf(requestor->username, sizeof requestor->username, "%s", rest + 1);
    requestor->uid = (int64_t)uid;
    return true;
}

/* Parses "tls FINGERPRINT ADDRESS". A damaged text must not make a member of the client, so it stands
 * for one without a certificate. */
static void parse_remote(const char *text, struct requestor *requestor)
{
    const char *fingerprint = text + strlen(REMOTE) + (text[strlen(REMOTE)] == ' ');
    const size_t size = strcspn(fingerprint, " ");

    snprintf(requestor->username, sizeof requestor->username, "%.*s", (int)size, fingerprint);
    if (!certificate_is_fingerprint(requestor->username)) {
        requestor->username[0] = '\0';
    }
    requestor->address = fingerprint + size + (fingerprint[size] == ' ');
}

bool requestor_is_remote(const struct http_request *http)
{
    const char *header =
        http->peer.kind == HTTP_PEER_MEMBER ? http_header_get(http, "Lbstate-Requestor") : NULL;

    return http->peer.kind == HTTP_PEER_REMOTE ||
           (header != NULL && strncmp(header, REMOTE, strlen(REMOTE)) == 0);
}

void requestor_get(const struct http_request *http, struct requestor *ret_requestor)
{
    const struct http_peer *peer = &http->peer;

    *ret_requestor = (struct requestor){.protocol = "unix", .address = "@"};
    if (peer->kind == HTTP_PEER_LOCAL) {
        user_name(peer->uid, ret_requestor->username);
        ret_requestor->uid = peer->uid;
    } else if (requestor_is_remote(http)) {
        ret_requestor->protocol = REMOTE;
        ret_requestor->uid = -1;
        if (peer->kind == HTTP_PEER_REMOTE) {
            snprintf(ret_requestor->username, sizeof ret_requestor->username, "%s",
                     peer->fingerprint);
            ret_requestor->address = peer->address;
        } else {
            parse_remote(http_header_get(http, "Lbstate-Requestor"), ret_requestor);
        }
    } else if (peer->kind != HTTP_PEER_MEMBER ||
               !parse(http_header_get(http, "Lbstate-Requestor"), ret_requestor)) {
        snprintf(ret_requestor->username, sizeof ret_requestor->username, "%s", peer->name);
        ret_requestor->protocol = "cluster";
        ret_requestor->address = peer->address;
        ret_requestor->uid = -1;
    }
}

bool requestor_is_pending(const struct http_request *http)
{
    return http->peer.kind == HTTP_PEER_LOCAL && user_is_pending(http->peer.uid);
}

bool requestor_format(const struct http_request *http, char out[REQUESTOR_TEXT_SIZE])
{
    struct requestor requestor;

    requestor_get(http, &requestor);
    if (requestor_is_remote(http)) {
        snprintf(out, REQUESTOR_TEXT_SIZE, REMOTE " %.64s %.64s", requestor.username,
                 requestor.address);
        return true;
    }
    if (requestor.uid < 0) {
        return false;
    }
    snprintf(out, REQUESTOR_TEXT_SIZE, PREFIX "%u %s", (unsigned)requestor.uid, requestor.username);
    return true;
}

#include "ctl/reach.h"

#include "base/buffer.h"
#include "ctl/io/text.h"

#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

/* Copies the host without port and brackets. */
static void copy_host(const char *address, char *host, size_t size)
{
    const char *colon = strchr(address, ':');
    size_t length = strlen(address);

    if (address[0] == '[') {
        address++;
        length = strcspn(address, "]");
    } else if (colon != NULL && strchr(colon + 1, ':') == NULL) {
        length = (size_t)(colon - address);
    }
    snprintf(host, size, "%.*s", (int)length, address);
}

static bool is_loopback(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET) {
        const struct sockaddr_in *in = (const struct sockaddr_in *)address;

        return ntohl(in->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
    }
    if (address->sa_family == AF_INET6) {
        const struct in6_addr *in6 = &((const struct sockaddr_in6 *)address)->sin6_addr;

        return IN6_IS_ADDR_LOOPBACK(in6) || (IN6_IS_ADDR_V4MAPPED(in6) && in6->s6_addr[12] == 127);
    }
    return false;
}

/* Resolves the name to its first address, which is the one that the daemon listens on. */
static bool find_loopback(const char *host, char *numeric, size_t size)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    struct addrinfo *found;
    bool is = false;

    if (getaddrinfo(host, NULL, &hints, &found) == 0) {
        is = is_loopback(found->ai_addr) &&
             getnameinfo(found->ai_addr, found->ai_addrlen, numeric, (socklen_t)size, NULL, 0,
                         NI_NUMERICHOST) == 0;
        freeaddrinfo(found);
    }
    return is;
}

void reach_warn(const struct ctl *ctl, const char *address)
{
    char host[256];
    char numeric[NI_MAXHOST];
    struct buffer text = {0};

    copy_host(address, host, sizeof host);
    if (host[0] == '\0' || !find_loopback(host, numeric, sizeof numeric)) {
        return;
    }
    text_escape_string(&text, host);
    if (strcmp(host, numeric) != 0) {
        buffer_printf(&text, " is %s here (see /etc/hosts), which", numeric);
    }
    fprintf(ctl->err,
            "Warning: %s is a loopback address, so no other machine can reach this member. To "
            "change it, run lbctl cluster move ADDRESS\n",
            buffer_string(&text) == NULL ? numeric : text.data);
    buffer_close(&text);
}

#include "ctl/commands/frontends/endpoint.h"

#include "base/xalloc.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"
#include "ctl/commands/frontends/port_list.h"

#include <arpa/inet.h>
#include <string.h>

#define PROTOCOL_SIZE (sizeof "tcp" - 1)

struct endpoint {
    int family;
    char address[INET6_ADDRSTRLEN]; /* Canonical. */
    const char *ports;              /* "": none. */
};

bool endpoint_parse_address(const char *text, struct in6_addr *ret_address)
{
    *ret_address = (struct in6_addr){.s6_addr = {[10] = 0xff, 0xff}};
    return strchr(text, ':') != NULL ? inet_pton(AF_INET6, text, ret_address) == 1
                                     : inet_pton(AF_INET, text, &ret_address->s6_addr[12]) == 1;
}

void endpoint_format_address(const struct in6_addr *address, char out[INET6_ADDRSTRLEN])
{
    if (IN6_IS_ADDR_V4MAPPED(address)) {
        inet_ntop(AF_INET, &address->s6_addr[12], out, INET6_ADDRSTRLEN);
    } else {
        inet_ntop(AF_INET6, address, out, INET6_ADDRSTRLEN);
    }
}

bool endpoint_is_same_address(const char *a, const char *b)
{
    struct in6_addr first;
    struct in6_addr second;

    return strcmp(a, b) == 0 ||
           (endpoint_parse_address(a, &first) && endpoint_parse_address(b, &second) &&
            memcmp(&first, &second, sizeof first) == 0);
}

static bool is_port_list(const char *text)
{
    return text[0] != '\0' && text[strspn(text, "0123456789,-")] == '\0';
}

/* Sets the family and the address of ENDPOINT from the first SIZE bytes of TEXT. */
static bool parse_address(const char *text, size_t size, struct endpoint *endpoint)
{
    char copy[INET6_ADDRSTRLEN];
    struct in6_addr bytes;

    if (size >= sizeof copy) {
        return false;
    }
    memcpy(copy, text, size);
    copy[size] = '\0';
    endpoint->family = strchr(copy, ':') != NULL ? AF_INET6 : AF_INET;
    return inet_pton(endpoint->family, copy, &bytes) == 1 &&
           inet_ntop(endpoint->family, &bytes, endpoint->address, sizeof endpoint->address) != NULL;
}

static bool parse(const char *text, struct endpoint *endpoint)
{
    const bool in_brackets = text[0] == '[';
    const char *address = text + in_brackets;
    const size_t size = strcspn(address, in_brackets ? "]" : ":");
    const char *rest = address + size;

    endpoint->ports = "";
    if (parse_address(text, strlen(text), endpoint)) {
        return true;
    }
    if (!parse_address(address, size, endpoint) || (in_brackets && *rest++ != ']')) {
        return false;
    }
    if (*rest == '\0') {
        return true;
    }
    endpoint->ports = rest + 1;
    return *rest == ':' && is_port_list(endpoint->ports);
}

static void append_name(struct buffer *name, const struct endpoint *endpoint)
{
    if (endpoint->ports[0] == '\0') {
        buffer_append_string(name, endpoint->address);
        return;
    }
    buffer_printf(name, endpoint->family == AF_INET6 ? "[%s]:" : "%s:", endpoint->address);
    port_list_append(name, endpoint->ports);
    for (size_t i = 0; i < name->size; i++) {
        if (name->data[i] == ',') {
            name->data[i] = '+';
        }
    }
}

json_t *endpoint_new_name(const json_t *backend)
{
    const char *address = member_text(backend, "target_address");
    struct endpoint endpoint = {.ports = member_text(backend, "target_port")};
    struct buffer name = {0};
    json_t *result;

    if (parse_address(address, strlen(address), &endpoint)) {
        append_name(&name, &endpoint);
    } else {
        buffer_append_string(&name, address);
    }
    result = xalloc_check(json_string(xalloc_string(&name)));
    buffer_close(&name);
    return result;
}

void endpoint_set_target(json_t *part, const char *text)
{
    struct endpoint endpoint;
    const bool has_ports = parse(text, &endpoint) && endpoint.ports[0] != '\0';

    if (has_ports) {
        xjson_set(part, "target_port", json_string(endpoint.ports));
    }
    xjson_set(part, "target_address", json_string(has_ports ? endpoint.address : text));
}

int endpoint_new_backend(const char *text, json_t **ret_backend, struct lbstate_error *error)
{
    struct endpoint endpoint;
    struct buffer name = {0};

    if (!parse(text, &endpoint)) {
        return client_fail(error, LBSTATE_INVALID,
                           "\"%s\" isn't an IP address with optional ports, such as 192.0.2.4, "
                           "192.0.2.4:8080 or [2001:db8::4]:8080",
                           text);
    }
    append_name(&name, &endpoint);
    *ret_backend =
        xalloc_check(json_pack("{s:s, s:s, s:s}", "name", xalloc_string(&name), "target_port",
                               endpoint.ports, "target_address", endpoint.address));
    buffer_close(&name);
    return LBSTATE_OK;
}

/* Returns the ports of PROTOCOL:PORTS; NULL: TEXT has another form. */
static const char *ports_of(const char *text)
{
    if ((strncmp(text, "tcp", PROTOCOL_SIZE) != 0 && strncmp(text, "udp", PROTOCOL_SIZE) != 0) ||
        (text[PROTOCOL_SIZE] != ':' && text[PROTOCOL_SIZE] != '/')) {
        return NULL;
    }
    text += PROTOCOL_SIZE + 1;
    return is_port_list(text) ? text : NULL;
}

int endpoint_new_port(const char *text, json_t **ret_port, struct lbstate_error *error)
{
    const char *ports = ports_of(text);

    if (ports == NULL) {
        return client_fail(error, LBSTATE_INVALID,
                           "A port must be tcp or udp with ports, such as tcp:80 or "
                           "udp:53,8000-8010, not \"%s\"",
                           text);
    }
    *ret_port = xalloc_check(json_pack("{s:s%, s:s, s:[]}", "protocol", text, PROTOCOL_SIZE,
                                       "listen_port", ports, "target_backend"));
    return LBSTATE_OK;
}

bool endpoint_is_backend(const char *text, const json_t *backend)
{
    struct endpoint wanted;
    struct endpoint target;

    return parse(text, &wanted) && parse(member_text(backend, "target_address"), &target) &&
           strcmp(wanted.address, target.address) == 0 &&
           (wanted.ports[0] == '\0' ||
            port_list_equal(wanted.ports, member_text(backend, "target_port")));
}

bool endpoint_is_port(const char *text, const json_t *port)
{
    const char *ports = ports_of(text);

    return ports != NULL && strncmp(text, member_text(port, "protocol"), PROTOCOL_SIZE) == 0 &&
           port_list_equal(ports, member_text(port, "listen_port"));
}

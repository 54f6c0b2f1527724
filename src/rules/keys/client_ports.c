#include "rules/keys/client_ports.h"

#include "rules/port.h"
#include "rules/text.h"

#include <netinet/in.h>
#include <string.h>

/* The colon is the spelling of lbctl's --port. */
static bool has_protocol(const char *text, const char *name)
{
    return strncmp(text, name, 3) == 0 && (text[3] == '/' || text[3] == ':');
}

static bool parse_port(const char *text, struct client_port *ret_port)
{
    bool is_udp = has_protocol(text, "udp");
    const char *number = is_udp || has_protocol(text, "tcp") ? text + 4 : text;
    struct port_range range;
    struct error ignored;

    if (strchr(number, '-') != NULL || port_range_parse(number, &range, &ignored) != ERROR_NONE) {
        return false;
    }
    *ret_port = (struct client_port){is_udp ? IPPROTO_UDP : IPPROTO_TCP, range.first};
    return true;
}

static bool comes_before(struct client_port a, struct client_port b)
{
    return a.protocol != b.protocol ? a.protocol < b.protocol : a.number < b.number;
}

static int add(struct client_ports *ports, const char *text, struct error *error)
{
    struct client_port port;
    size_t at = ports->n;

    if (!parse_port(text, &port)) {
        return error_set(error, ERROR_INVALID, "%s is no port such as 80, tcp/80 or udp/53",
                         TEXT_QUOTED(text));
    }
    if (client_ports_have(ports, port.protocol, port.number)) {
        return error_set(error, ERROR_INVALID, "The port %s is named twice", TEXT_QUOTED(text));
    }
    if (ports->n == CLIENT_PORTS_MAX) {
        return error_set(error, ERROR_INVALID, "At most %d ports can be named", CLIENT_PORTS_MAX);
    }
    for (; at > 0 && comes_before(port, ports->all[at - 1]); at--) {
        ports->all[at] = ports->all[at - 1];
    }
    ports->all[at] = port;
    ports->n++;
    return ERROR_NONE;
}

int client_ports_parse(const char *value, struct client_ports *ret_ports, struct error *error)
{
    struct client_ports ports = {.n = 0};
    struct text_list list;
    const char *element;
    int rv = ERROR_NONE;

    if (!text_list_init(&list, value)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && value[0] != '\0' && (element = text_list_next(&list)) != NULL) {
        rv = add(&ports, element, error);
    }
    text_list_close(&list);
    if (rv == ERROR_NONE) {
        *ret_ports = ports;
    }
    return rv;
}

int client_ports_check_key(const struct config_rule *rule, const char *value, struct error *error)
{
    struct client_ports ports;

    (void)rule;
    return client_ports_parse(value, &ports, error);
}

bool client_ports_have(const struct client_ports *ports, uint8_t protocol, uint16_t number)
{
    for (size_t i = 0; i < ports->n; i++) {
        if (ports->all[i].protocol == protocol && ports->all[i].number == number) {
            return true;
        }
    }
    return false;
}

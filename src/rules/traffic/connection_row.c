#include "rules/traffic/connection_row.h"

#include <netinet/in.h>

enum item {
    ITEM_PROTOCOL,
    ITEM_CLIENT,
    ITEM_CLIENT_HASH,
    ITEM_CLIENT_PORT,
    ITEM_LISTEN_PORT,
    ITEM_BACKEND,
    ITEM_TARGET,
    ITEM_TARGET_PORT,
    ITEM_SOURCE,
    ITEM_SOURCE_PORT,
    ITEM_STATE,
    ITEM_SILENCE,
    ITEM_AGE /* Absent if it is unknown. */
};

static uint64_t ports_of(const struct connection_row *row)
{
    return (uint64_t)row->client_port << 24 | (uint64_t)row->protocol << 16 | row->listen_port;
}

int connection_row_compare(const void *a, const void *b)
{
    const struct connection_row *left = a;
    const struct connection_row *right = b;
    const int order = ip_compare(&left->client, &right->client);

    if (order != 0) {
        return order;
    }
    if (left->client_hash != right->client_hash) {
        return left->client_hash < right->client_hash ? -1 : 1;
    }
    return (ports_of(left) > ports_of(right)) - (ports_of(left) < ports_of(right));
}

static void write_address(struct json_writer *w, const struct ip *address)
{
    json_write_string(w, address->family == 0 ? "" : IP_TEXT(address));
}

void connection_row_write(const struct connection_row *row, struct json_writer *w)
{
    json_write_array_begin(w);
    json_write_integer(w, row->protocol);
    write_address(w, &row->client);
    json_write_integer(w, row->client_hash);
    json_write_integer(w, row->client_port);
    json_write_integer(w, row->listen_port);
    json_write_string(w, row->backend);
    write_address(w, &row->target);
    json_write_integer(w, row->target_port);
    write_address(w, &row->source);
    json_write_integer(w, row->source_port);
    json_write_string(w, row->state);
    json_write_integer(w, row->silence_s);
    if (row->has_age) {
        json_write_integer(w, row->age_s);
    }
    json_write_array_end(w);
}

/* These three clear *IS_VALID if the item is malformed. */

static uint32_t read_number(const json_t *array, enum item item, uint32_t max, bool *is_valid)
{
    const json_t *value = json_array_get(array, item);
    const json_int_t number = json_integer_value(value);

    *is_valid &= json_is_integer(value) && number >= 0 && number <= max;
    return (uint32_t)number;
}

static const char *read_text(const json_t *array, enum item item, bool *is_valid)
{
    const char *text = json_string_value(json_array_get(array, item));

    *is_valid &= text != NULL;
    return text != NULL ? text : "";
}

static struct ip read_address(const json_t *array, enum item item, bool *is_valid)
{
    const char *text = read_text(array, item, is_valid);
    struct ip address = {0};

    *is_valid &= text[0] == '\0' || ip_parse(text, &address);
    return address;
}

bool connection_row_read(const json_t *array, struct connection_row *ret_row)
{
    struct connection_row row;
    bool is_valid = true;

    row.protocol = (uint8_t)read_number(array, ITEM_PROTOCOL, UINT8_MAX, &is_valid);
    row.client = read_address(array, ITEM_CLIENT, &is_valid);
    row.client_hash = read_number(array, ITEM_CLIENT_HASH, UINT32_MAX, &is_valid);
    row.client_port = (uint16_t)read_number(array, ITEM_CLIENT_PORT, UINT16_MAX, &is_valid);
    row.listen_port = (uint16_t)read_number(array, ITEM_LISTEN_PORT, UINT16_MAX, &is_valid);
    row.backend = read_text(array, ITEM_BACKEND, &is_valid);
    row.target = read_address(array, ITEM_TARGET, &is_valid);
    row.target_port = (uint16_t)read_number(array, ITEM_TARGET_PORT, UINT16_MAX, &is_valid);
    row.source = read_address(array, ITEM_SOURCE, &is_valid);
    row.source_port = (uint16_t)read_number(array, ITEM_SOURCE_PORT, UINT16_MAX, &is_valid);
    row.state = read_text(array, ITEM_STATE, &is_valid);
    row.silence_s = read_number(array, ITEM_SILENCE, UINT32_MAX, &is_valid);
    row.has_age = json_array_size(array) > ITEM_AGE;
    row.age_s = row.has_age ? read_number(array, ITEM_AGE, UINT32_MAX, &is_valid) : 0;
    if (!is_valid || (row.protocol != IPPROTO_TCP && row.protocol != IPPROTO_UDP)) {
        return false;
    }
    *ret_row = row;
    return true;
}

void connection_row_write_members(const struct connection_row *row, struct json_writer *w)
{
    json_write_member(w, "protocol", ip_protocol_name(row->protocol));
    json_write_key(w, "client_address");
    write_address(w, &row->client);
    json_write_integer_member(w, "client_port", row->client_port);
    json_write_integer_member(w, "listen_port", row->listen_port);
    json_write_member(w, "backend", row->backend);
    json_write_key(w, "target_address");
    write_address(w, &row->target);
    json_write_integer_member(w, "target_port", row->target_port);
    json_write_key(w, "source_address");
    write_address(w, &row->source);
    json_write_integer_member(w, "source_port", row->source_port);
    json_write_member(w, "state", row->state);
    if (row->has_age) {
        json_write_integer_member(w, "age", row->age_s);
    }
}

bool connection_row_parse_clients(const char *text, struct ip_subnet *ret_subnet)
{
    struct ip address;

    if (!ip_parse(text, &address)) {
        return ip_subnet_parse(text, ret_subnet);
    }
    *ret_subnet = ip_host_subnet(&address);
    return true;
}

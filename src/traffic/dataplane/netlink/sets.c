#include "traffic/dataplane/netlink/sets.h"

#include "base/xalloc.h"
#include "traffic/dataplane/netlink/table_names.h"

#include <arpa/inet.h>
#include <assert.h>
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>
#include <stdio.h>
#include <string.h>

/* The list of elements is one netlink attribute, whose length field has 16 bits. */
#define MESSAGE_SIZE_MAX 32768
#define ELEMENT_SIZE_MAX 256
#define SET_NAME_SIZE    32

/* A key or a value as the kernel has it: each field is padded to four bytes. */
struct packed {
    uint8_t bytes[SET_FIELDS_MAX * 16];
    size_t size;
};

struct batch {
    struct buffer buffer;
    struct nlmsghdr *message; /* The open message, not yet counted in BUFFER; or NULL. */
    struct nlattr *list;
};

struct reader {
    enum set_id set;
    void (*on_element)(void *data, const struct element *element, uint64_t n_packets);
    void *data;
};

struct raw_reader {
    int family;
    void (*on_element)(void *data, const struct raw_element *element);
    void *data;
};

static struct set_name get_name(enum set_id set, int family)
{
    return (struct set_name){set_is_direct(set), set_layouts[set].name, family};
}

static struct nlmsghdr *begin_message(void *out, unsigned type, uint16_t flags, struct set_name set)
{
    struct nlmsghdr *message = nfnetlink_begin(
        out, NFNL_SUBSYS_NFTABLES, type, set.is_direct ? NFPROTO_NETDEV : NFPROTO_INET, flags);
    const char *suffix = set.family == 4 ? "_ip" : "_ip6";
    char name[SET_NAME_SIZE];

    snprintf(name, sizeof name, "%s%s", set.name, set.family == 0 ? "" : suffix);
    mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_SET, name);
    return message;
}

static size_t padded(size_t size)
{
    return (size + 3) / 4 * 4;
}

static void *locate(struct element *element, enum element_field field, size_t *ret_size)
{
    *ret_size = ip_size(&element->address);
    switch (field) {
    case FIELD_PROTOCOL:
        *ret_size = sizeof(element->protocol);
        return &element->protocol;
    case FIELD_PORT:
        *ret_size = sizeof(element->port);
        return &element->port;
    case FIELD_CLASSID:
        *ret_size = sizeof(element->classid);
        return &element->classid;
    case FIELD_SLOT:
        *ret_size = sizeof(element->slot);
        return &element->slot;
    case FIELD_TARGET:
        element->target.family = element->address.family;
        return element->target.bytes;
    case FIELD_PARENT:
        *ret_size = sizeof(element->target.bytes);
        return element->target.bytes;
    case FIELD_NUMBER:
        *ret_size = sizeof(uint32_t);
        return element->target.bytes;
    default:
        return element->address.bytes;
    }
}

static struct packed pack(struct element element, const enum element_field *fields)
{
    struct packed packed = {0};
    size_t size;

    element.port = htons(element.port);
    for (; *fields != FIELD_NONE; fields++) {
        const void *place = locate(&element, *fields, &size);

        memcpy(packed.bytes + packed.size, place, size);
        packed.size += padded(size);
    }
    return packed;
}

/* Parses VALUE into ELEMENT; the port stays in network order. False: VALUE has another layout. */
static bool unpack(const uint8_t *value, size_t value_size, const enum element_field *fields,
                   struct element *element)
{
    size_t offset = 0;
    size_t size;

    for (; *fields != FIELD_NONE; fields++) {
        void *place = locate(element, *fields, &size);

        if (offset + size > value_size) {
            return false;
        }
        memcpy(place, value + offset, size);
        offset += padded(size);
    }
    return offset == value_size;
}

const uint8_t *sets_parse_endpoint(const uint8_t *fields, int family, struct ip *ret_address,
                                   uint16_t *ret_port)
{
    const size_t size = family == 4 ? 4 : 16;

    *ret_address = (struct ip){.family = family};
    memcpy(ret_address->bytes, fields, size);
    *ret_port = (uint16_t)(fields[size] << 8 | fields[size + 1]);
    return fields + size + padded(sizeof *ret_port);
}

static void batch_end_message(struct batch *batch)
{
    if (batch->message != NULL) {
        mnl_attr_nest_end(batch->message, batch->list);
        batch->buffer.size += batch->message->nlmsg_len;
        batch->message = NULL;
    }
}

static void batch_begin_message(struct batch *batch, unsigned type, struct set_name set)
{
    char *room;

    batch_end_message(batch);
    room = xalloc_check(buffer_reserve(&batch->buffer, MESSAGE_SIZE_MAX));
    batch->message = begin_message(room, type, type == NFT_MSG_NEWSETELEM ? NLM_F_CREATE : 0, set);
    batch->list = mnl_attr_nest_start(batch->message, NFTA_SET_ELEM_LIST_ELEMENTS);
}

static void put_data(struct nlmsghdr *message, uint16_t type, const uint8_t *bytes, size_t size)
{
    if (size > 0) {
        struct nlattr *nest = mnl_attr_nest_start(message, type);

        mnl_attr_put(message, NFTA_DATA_VALUE, size, bytes);
        mnl_attr_nest_end(message, nest);
    }
}

/* Appends ELEMENT to MESSAGE. Without IS_ADDED, for a deletion or a lookup, only its key. */
static void put_element(struct nlmsghdr *message, const struct raw_element *element, bool is_added)
{
    struct nlattr *nest = mnl_attr_nest_start(message, NFTA_LIST_ELEM);

    put_data(message, NFTA_SET_ELEM_KEY, element->key, element->key_size);
    if (is_added) {
        put_data(message, NFTA_SET_ELEM_DATA, element->value, element->value_size);
    }
    if (is_added && element->left_ms != 0) {
        mnl_attr_put_u64(message, NFTA_SET_ELEM_EXPIRATION, htobe64(element->left_ms));
    }
    mnl_attr_nest_end(message, nest);
}

/* Appends ELEMENT to a new message, or to the open one, which must be of TYPE and for SET. */
static void batch_put_element(struct batch *batch, unsigned type, struct set_name set,
                              const struct raw_element *element)
{
    if (batch->message == NULL || batch->message->nlmsg_len > MESSAGE_SIZE_MAX - ELEMENT_SIZE_MAX) {
        batch_begin_message(batch, type, set);
    }
    put_element(batch->message, element, type == NFT_MSG_NEWSETELEM);
}

static void batch_put_set(struct batch *batch, unsigned type, enum set_id set, int family,
                          const struct elements *elements)
{
    batch_end_message(batch);
    for (size_t i = 0; i < elements_count(elements); i++) {
        const struct element *element = elements_at(elements, i);

        if (element->set == set && element->address.family == family) {
            const struct packed key = pack(*element, set_layouts[set].key);
            const struct packed value = pack(*element, set_layouts[set].value);

            batch_put_element(batch, type, get_name(set, family),
                              &(struct raw_element){.key = key.bytes,
                                                    .key_size = key.size,
                                                    .value = value.bytes,
                                                    .value_size = value.size});
        }
    }
}

static void batch_put_elements(struct batch *batch, unsigned type, const struct elements *elements)
{
    bool is_used[SET_ID_MAX][2] = {0};

    for (size_t i = 0; i < elements_count(elements); i++) {
        const struct element *element = elements_at(elements, i);

        is_used[element->set][element->address.family == 6] = true;
    }
    for (enum set_id set = 0; set < SET_ID_MAX; set++) {
        for (int family = 4; family <= 6; family += 2) {
            if (is_used[set][family == 6]) {
                batch_put_set(batch, type, set, family, elements);
            }
        }
    }
}

static struct buffer batch_finish(struct batch *batch)
{
    batch_end_message(batch);
    return batch->buffer;
}

static int send_and_close(struct mnl_socket *socket, struct buffer batch, struct error *error)
{
    const int code = nfnetlink_send_batch(socket, batch.data, batch.size, error);

    buffer_close(&batch);
    return code;
}

struct buffer sets_make_change(const struct elements *deleted, const struct elements *added)
{
    struct batch batch = {0};

    batch_put_elements(&batch, NFT_MSG_DELSETELEM, deleted);
    batch_put_elements(&batch, NFT_MSG_NEWSETELEM, added);
    return batch_finish(&batch);
}

/* A deletion without a list of elements empties the set. */
static void batch_put_flush(struct batch *batch, struct set_name set)
{
    batch_begin_message(batch, NFT_MSG_DELSETELEM, set);
    mnl_attr_nest_cancel(batch->message, batch->list);
    batch->buffer.size += batch->message->nlmsg_len;
    batch->message = NULL;
}

static int compare_places(const void *left, const void *right)
{
    const struct element *a = left;
    const struct element *b = right;
    int order = ip_compare(&a->address, &b->address);

    order = order != 0 ? order : a->set - b->set;
    return order != 0 ? order : (a->classid > b->classid) - (a->classid < b->classid);
}

/* Adds the elements in FORMER, and first deletes the kernel's elements with the same keys. */
static int replace_former(struct mnl_socket *socket, const struct elements *former,
                          struct error *error)
{
    struct elements found = {0};
    struct elements deleted = {0};
    int code = ERROR_NONE;

    for (enum set_id set = SET_FORMER_HOSTS; code == ERROR_NONE && set < SET_ID_MAX; set++) {
        code = sets_collect(socket, set, &found, error);
    }
    buffer_sort(&found.buffer, sizeof(struct element), compare_places);
    for (size_t i = 0; i < elements_count(former); i++) {
        const struct element *old =
            buffer_search(&found.buffer, elements_at(former, i), sizeof *old, compare_places);

        if (old != NULL) {
            elements_add(&deleted, old);
        }
    }
    elements_sort(&deleted);
    code = code != ERROR_NONE ? code
                              : send_and_close(socket, sets_make_change(&deleted, former), error);
    elements_close(&found);
    elements_close(&deleted);
    return code;
}

/* Adding an existing element doesn't restart its timeout, and deleting a missing one fails. So one
 * transaction adds, deletes and again adds FORMER. It fails if an element has another value, as
 * after an interface was recreated; replace_former() handles that case. */
int sets_renew(struct mnl_socket *socket, const struct elements *former, struct error *error)
{
    struct batch batch = {0};

    batch_put_elements(&batch, NFT_MSG_NEWSETELEM, former);
    batch_put_elements(&batch, NFT_MSG_DELSETELEM, former);
    batch_put_elements(&batch, NFT_MSG_NEWSETELEM, former);
    if (send_and_close(socket, batch_finish(&batch), error) == ERROR_NONE) {
        return ERROR_NONE;
    }
    error_clear(error);
    return replace_former(socket, former, error);
}

static uint64_t get_number(const struct nlattr *attribute)
{
    return attribute == NULL || mnl_attr_get_payload_len(attribute) != sizeof(uint64_t)
               ? 0
               : be64toh(mnl_attr_get_u64(attribute));
}

static void read_table(void *data, const struct nlmsghdr *message)
{
    *(uint64_t *)data = get_number(nfnetlink_find(message, NFTA_TABLE_HANDLE));
}

int sets_identify_table(struct mnl_socket *socket, uint8_t family, uint64_t *ret_handle,
                        struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETTABLE, family, NLM_F_ACK);

    mnl_attr_put_strz(request, NFTA_TABLE_NAME, RULESET_TABLE);
    return nfnetlink_request(socket, request, read_table, ret_handle, error);
}

static void read_rule(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *first =
        nfnetlink_next(nfnetlink_find(message, NFTA_RULE_EXPRESSIONS), NULL);
    const struct nlattr *counter = nfnetlink_find_nested(first, NFTA_EXPR_DATA);

    *(struct rule_counter *)data = (struct rule_counter){
        .rule = get_number(nfnetlink_find(message, NFTA_RULE_HANDLE)),
        .n_packets = get_number(nfnetlink_find_nested(counter, NFTA_COUNTER_PACKETS))};
}

int sets_read_rule_counter(struct mnl_socket *socket, const char *chain,
                           struct rule_counter *ret_counter, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETRULE, NFPROTO_INET, NLM_F_DUMP);
    struct rule_counter counter = {0};
    int code;

    mnl_attr_put_strz(request, NFTA_RULE_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(request, NFTA_RULE_CHAIN, chain);
    code = nfnetlink_request(socket, request, read_rule, &counter, error);
    if (code != ERROR_NONE) {
        return code;
    }
    if (counter.rule == 0) {
        return error_set(error, ERROR_NOT_FOUND, "netfilter: the chain %s has no rule", chain);
    }
    *ret_counter = counter;
    return ERROR_NONE;
}

bool sets_have_table(struct mnl_socket *socket, uint8_t family)
{
    struct error error = ERROR_INIT;
    uint64_t handle;

    return sets_identify_table(socket, family, &handle, &error) == ERROR_NONE;
}

/* Collects the name of a dumped object, unless its first attribute names another table. */
static void add_name(void *data, const struct nlmsghdr *message)
{
    const bool is_chain = NFNL_MSG_TYPE(message->nlmsg_type) == NFT_MSG_NEWCHAIN;
    const struct nlattr *name = is_chain ? nfnetlink_find(message, NFTA_CHAIN_NAME)
                                         : nfnetlink_find(message, NFTA_SET_NAME);

    static_assert((int)NFTA_SET_NAME == (int)NFTA_OBJ_NAME, "one attribute has both names");
    if (name != NULL &&
        nfnetlink_is_text(nfnetlink_find(message, NFTA_TABLE_NAME), RULESET_TABLE) &&
        strncmp(mnl_attr_get_str(name), "__", 2) != 0) {
        buffer_printf(data, "%s ", mnl_attr_get_str(name));
    }
}

int sets_list_names(struct mnl_socket *socket, uint8_t family, enum object_kind kind,
                    struct buffer *out, struct error *error)
{
    static const unsigned types[] = {NFT_MSG_GETSET, NFT_MSG_GETCHAIN, NFT_MSG_GETOBJ};
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, types[kind], family, NLM_F_DUMP);
    int code;

    mnl_attr_put_strz(request, NFTA_TABLE_NAME, RULESET_TABLE);
    if (kind == OBJECT_TIMEOUT) {
        mnl_attr_put_u32(request, NFTA_OBJ_TYPE, htonl(NFT_OBJECT_CT_TIMEOUT));
    }
    code = sets_allow_missing(nfnetlink_request(socket, request, add_name, out, error), error);
    xalloc_check_buffer(out);
    return code;
}

/* Finds the key or the value of ITEM, as TYPE says. Returns its size, or 0 if it is missing. */
static size_t get_bytes(const struct nlattr *item, uint16_t type, const uint8_t **ret_bytes)
{
    const struct nlattr *bytes =
        nfnetlink_find_nested(nfnetlink_find_nested(item, type), NFTA_DATA_VALUE);

    *ret_bytes = bytes == NULL ? NULL : mnl_attr_get_payload(bytes);
    return bytes == NULL ? 0 : mnl_attr_get_payload_len(bytes);
}

static void read_message(void *data, const struct nlmsghdr *message)
{
    const struct raw_reader *reader = data;
    const struct nlattr *list = nfnetlink_find(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    const struct nlattr *item = NULL;

    while (reader->on_element != NULL && (item = nfnetlink_next(list, item)) != NULL) {
        const struct nlattr *counter =
            nfnetlink_find_nested(nfnetlink_find_nested(item, NFTA_SET_ELEM_EXPR), NFTA_EXPR_DATA);
        struct raw_element element = {
            .family = reader->family,
            .left_ms = get_number(nfnetlink_find_nested(item, NFTA_SET_ELEM_EXPIRATION)),
            .n_packets = get_number(nfnetlink_find_nested(counter, NFTA_COUNTER_PACKETS))};

        element.key_size = get_bytes(item, NFTA_SET_ELEM_KEY, &element.key);
        element.value_size = get_bytes(item, NFTA_SET_ELEM_DATA, &element.value);
        reader->on_element(reader->data, &element);
    }
}

int sets_look_up(struct mnl_socket *socket, struct set_name set, const void *key, size_t key_size,
                 void (*on_element)(void *data, const struct raw_element *element), void *data,
                 struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};
    struct nlmsghdr *request =
        begin_message(buffer, NFT_MSG_GETSETELEM, key == NULL ? NLM_F_DUMP : NLM_F_ACK, set);

    if (key != NULL) {
        struct nlattr *list = mnl_attr_nest_start(request, NFTA_SET_ELEM_LIST_ELEMENTS);

        put_element(request, &(struct raw_element){.key = key, .key_size = key_size}, false);
        mnl_attr_nest_end(request, list);
    }
    return nfnetlink_request(socket, request, read_message,
                             &(struct raw_reader){set.family, on_element, data}, error);
}

int sets_dump(struct mnl_socket **socket, struct set_name set,
              void (*on_element)(void *data, const struct raw_element *element), void *data,
              const bool *is_enough, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE] = {0};

    return nfnetlink_dump_set(socket, begin_message(buffer, NFT_MSG_GETSETELEM, NLM_F_DUMP, set),
                              read_message, &(struct raw_reader){set.family, on_element, data},
                              is_enough, error);
}

int sets_allow_missing(int code, struct error *error)
{
    if (code != ERROR_NOT_FOUND) {
        return code;
    }
    error_clear(error);
    return ERROR_NONE;
}

int sets_read_raw(struct mnl_socket *socket, bool is_direct, const char *name,
                  void (*on_element)(void *data, const struct raw_element *element), void *data,
                  struct error *error)
{
    int code = ERROR_NONE;

    for (int family = 4; family <= 6 && code == ERROR_NONE; family += 2) {
        code = sets_look_up(socket, (struct set_name){is_direct, name, family}, NULL, 0, on_element,
                            data, error);
        code = sets_allow_missing(code, error);
    }
    return code;
}

static void read_element(void *data, const struct raw_element *raw)
{
    const struct reader *reader = data;
    const struct set_layout *layout = &set_layouts[reader->set];
    struct element element = {.address.family = raw->family, .set = (uint8_t)reader->set};

    if (unpack(raw->key, raw->key_size, layout->key, &element) &&
        unpack(raw->value, raw->value_size, layout->value, &element)) {
        element.port = ntohs(element.port);
        reader->on_element(reader->data, &element, raw->n_packets);
    }
}

int sets_read(struct mnl_socket *socket, enum set_id set,
              void (*on_element)(void *data, const struct element *element, uint64_t n_packets),
              void *data, struct error *error)
{
    return sets_read_raw(socket, set_is_direct(set), set_layouts[set].name, read_element,
                         &(struct reader){set, on_element, data}, error);
}

static void read_counter(void *data, const struct raw_element *element)
{
    *(uint64_t *)data = element->n_packets;
}

int sets_read_counter(struct mnl_socket *socket, const struct element *element,
                      uint64_t *ret_n_packets, struct error *error)
{
    const struct packed key = pack(*element, set_layouts[element->set].key);
    uint64_t n_packets = 0;
    int code = sets_look_up(socket, get_name(element->set, element->address.family), key.bytes,
                            key.size, read_counter, &n_packets, error);

    code = sets_allow_missing(code, error);
    if (code == ERROR_NONE) {
        *ret_n_packets = n_packets;
    }
    return code;
}

static void batch_put_raw(struct batch *batch, unsigned type, struct set_name set,
                          const struct raw_element *elements, size_t n)
{
    for (set.family = 4; set.family <= 6; set.family += 2) {
        batch_end_message(batch);
        for (size_t i = 0; i < n; i++) {
            if (elements[i].family == set.family) {
                batch_put_element(batch, type, set, &elements[i]);
            }
        }
    }
}

/* RAW_DELETE and RAW_RENEW first add each element, because deleting a missing one would fail. */
struct buffer sets_make_raw_batch(bool is_direct, const char *name, enum raw_change change,
                                  const struct raw_element *elements, size_t n)
{
    struct set_name set = {is_direct, name, 0};
    struct batch batch = {0};

    for (set.family = 4; set.family <= 6 && change == RAW_REFILL; set.family += 2) {
        batch_put_flush(&batch, set);
    }
    if (change != RAW_DELETE_PRESENT) {
        batch_put_raw(&batch, NFT_MSG_NEWSETELEM, set, elements, n);
    }
    if (change != RAW_ADD && change != RAW_REFILL) {
        batch_put_raw(&batch, NFT_MSG_DELSETELEM, set, elements, n);
    }
    if (change == RAW_RENEW) {
        batch_put_raw(&batch, NFT_MSG_NEWSETELEM, set, elements, n);
    }
    return batch_finish(&batch);
}

static void batch_refill(struct batch *batch, struct set_name set, const uint8_t *keys,
                         size_t key_size, size_t n)
{
    batch_put_flush(batch, set);
    for (size_t i = 0; i < n; i++) {
        batch_put_element(batch, NFT_MSG_NEWSETELEM, set,
                          &(struct raw_element){.key = keys + i * key_size, .key_size = key_size});
    }
}

struct buffer sets_make_refill(struct set_name set, const void *keys, size_t key_size, size_t n)
{
    struct batch batch = {0};

    batch_refill(&batch, set, keys, key_size, n);
    return batch_finish(&batch);
}

static const uint8_t nf_protos[] = {NFPROTO_IPV4, NFPROTO_IPV6};

struct buffer sets_make_keep_alive(bool has_direct)
{
    static const uint8_t protocols[] = {IPPROTO_TCP, IPPROTO_ICMP, IPPROTO_ICMPV6};
    struct batch batch = {0};

    batch_refill(&batch, (struct set_name){false, RULESET_ALIVE_SET, 0}, nf_protos, 1,
                 sizeof nf_protos);
    if (has_direct) {
        batch_refill(&batch, (struct set_name){true, RULESET_ALIVE_SET, 0}, protocols, 1,
                     sizeof protocols);
    }
    return batch_finish(&batch);
}

struct buffer sets_make_switch(const char *set, bool is_on)
{
    return sets_make_refill((struct set_name){.name = set}, nf_protos, 1,
                            is_on ? sizeof nf_protos : 0);
}

static void collect(void *data, const struct element *element, uint64_t n_packets)
{
    (void)n_packets;
    elements_add(data, element);
}

int sets_collect(struct mnl_socket *socket, enum set_id set, struct elements *out,
                 struct error *error)
{
    return sets_read(socket, set, collect, out, error);
}

#include "traffic/control/copies/copy_text.h"

#include "base/xalloc.h"
#include "traffic/net/ip_packet.h"

#include <linux/netfilter/nf_conntrack_tcp.h>
#include <netinet/in.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

/* A flow is a byte of these flags, its protocol, its TCP state, four ports and four addresses. */
#define IS_IPV6     0x01U
#define IS_ANSWERED 0x02U
#define IS_ASSURED  0x04U
#define HAS_ENDED   0x08U

/* A flow's mark comes before it, in place of the first ports of an IPv4 flow with this protocol.
 * Release 0.6.0 skips that. */
#define MARK_PROTOCOL 254

#define PORTS_OFFSET     3
#define ADDRESSES_OFFSET 11

static size_t get_address_size(unsigned flags)
{
    return (flags & IS_IPV6) != 0 ? 16 : 4;
}

static size_t get_size(unsigned flags)
{
    return ADDRESSES_OFFSET + 4 * get_address_size(flags);
}

static size_t get_text_size(size_t size)
{
    return (size + 2) / 3 * 4;
}

bool copy_text_add(struct buffer *page, const struct flow_record *record)
{
    const struct flow_key *key = &record->key;
    const unsigned flags =
        (key->family == 6 ? IS_IPV6 : 0) | (record->is_answered ? IS_ANSWERED : 0) |
        (record->is_assured ? IS_ASSURED : 0) | (record->has_ended ? HAS_ENDED : 0);
    const uint16_t ports[] = {key->client_port, key->port, record->target_port,
                              record->source_port};
    const uint8_t *const addresses[] = {key->client, key->address, record->target, record->source};
    uint8_t bytes[ADDRESSES_OFFSET + 4 * 16] = {(uint8_t)flags, key->protocol, record->tcp_state};
    uint8_t mark[ADDRESSES_OFFSET + 4 * 4] = {0, MARK_PROTOCOL};
    const size_t mark_size =
        memcmp(record->mark, &(uint32_t){0}, sizeof record->mark) != 0 ? sizeof mark : 0;

    if (page->size + mark_size + get_size(flags) > COPY_TEXT_PAGE_SIZE) {
        return false;
    }
    memcpy(mark + PORTS_OFFSET, record->mark, sizeof record->mark);
    xbuffer_append(page, mark, mark_size);
    for (size_t i = 0; i < 4; i++) {
        ip_packet_put_16(bytes + PORTS_OFFSET + 2 * i, ports[i]);
        memcpy(bytes + ADDRESSES_OFFSET + i * get_address_size(flags), addresses[i],
               get_address_size(flags));
    }
    xbuffer_append(page, bytes, get_size(flags));
    return true;
}

char *copy_text_finish(const struct buffer *page)
{
    char *text = xmalloc(get_text_size(page->size) + 1);

    EVP_EncodeBlock((void *)text, (const void *)page->data, (int)page->size);
    return text;
}

/* BYTES has a whole flow. False: the kernel couldn't have such a flow open. */
static bool read_record(const uint8_t *bytes, struct flow_record *ret_record)
{
    const unsigned flags = bytes[0];
    struct flow_record record = {
        .key = {.family = (flags & IS_IPV6) != 0 ? 6 : 4, .protocol = bytes[1]},
        .tcp_state = bytes[2],
        .is_answered = (flags & IS_ANSWERED) != 0,
        .is_assured = (flags & IS_ASSURED) != 0,
        .has_ended = (flags & HAS_ENDED) != 0};
    uint16_t *const ports[] = {&record.key.client_port, &record.key.port, &record.target_port,
                               &record.source_port};
    uint8_t *const addresses[] = {record.key.client, record.key.address, record.target,
                                  record.source};

    for (size_t i = 0; i < 4; i++) {
        *ports[i] = (uint16_t)ip_packet_get_16(bytes + PORTS_OFFSET + 2 * i);
        memcpy(addresses[i], bytes + ADDRESSES_OFFSET + i * get_address_size(flags),
               get_address_size(flags));
    }
    *ret_record = record;
    return record.key.protocol == IPPROTO_TCP ? record.tcp_state < TCP_CONNTRACK_MAX
                                              : record.tcp_state == 0;
}

static int read_records(const uint8_t *bytes, size_t size, struct buffer *records,
                        struct error *error)
{
    const uint8_t *mark = NULL;

    for (size_t at = 0; at < size; at += get_size(bytes[at])) {
        struct flow_record record;

        if (size - at < get_size(bytes[at]) || !read_record(bytes + at, &record)) {
            return error_set(error, ERROR_INVALID, "The flow at byte %zu of a list is malformed",
                             at);
        }
        if (mark != NULL) {
            memcpy(record.mark, mark, sizeof record.mark);
        }
        mark = record.key.protocol == MARK_PROTOCOL ? bytes + at + PORTS_OFFSET : NULL;
        /* A later release may carry more protocols. */
        if (record.key.protocol == IPPROTO_TCP || record.key.protocol == IPPROTO_UDP ||
            flow_key_is_affinity(&record.key)) {
            xbuffer_append(records, &record, sizeof record);
        }
    }
    return ERROR_NONE;
}

int copy_text_read(const char *text, size_t size, struct buffer *records, struct error *error)
{
    uint8_t *bytes;
    int n_bytes;
    int code;

    if (size % 4 != 0 || size > get_text_size(COPY_TEXT_PAGE_SIZE)) {
        return error_set(error, ERROR_INVALID, "A list of flows can't have %zu bytes", size);
    }
    bytes = xmalloc(size + 1);
    n_bytes = EVP_DecodeBlock(bytes, (const void *)text, (int)size);
    /* OpenSSL decodes the padding, too. */
    for (size_t i = 1; i <= 2 && n_bytes > 0 && text[size - i] == '='; i++) {
        n_bytes--;
    }
    code = n_bytes < 0 ? error_set(error, ERROR_INVALID, "A list of flows isn't base64")
                       : read_records(bytes, (size_t)n_bytes, records, error);
    free(bytes);
    return code;
}

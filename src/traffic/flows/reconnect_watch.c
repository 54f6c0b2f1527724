#include "traffic/flows/reconnect_watch.h"

#include "base/log.h"
#include "traffic/flows/reconnects.h"
#include "traffic/kernel/sets.h"

#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>

#define TICK_MS (RECONNECTS_NOTED_MS / 2)

struct reconnect_watch {
    uv_timer_t timer;
    struct mnl_socket *socket;
    bool has_failed;
};

/* One side of a flow: an address and a port, in network order. */
struct end {
    uint8_t address[16];
    uint16_t port;
};

struct tuple {
    bool is_ipv4;
    struct end source;
    struct end destination;
};

/* Appends the tuple in ELEMENT to the buffer DATA. nftables pads each field of a key to 4 bytes. */
static void collect(void *data, const struct raw_element *element)
{
    struct tuple tuple = {.is_ipv4 = element->family == 4};
    struct end *ends[] = {&tuple.source, &tuple.destination};
    size_t size = tuple.is_ipv4 ? 4 : 16;

    if (element->key_size != 2 * (size + 4)) {
        return;
    }
    for (size_t i = 0; i < 2; i++) {
        memcpy(ends[i]->address, element->key + i * (size + 4), size);
        memcpy(&ends[i]->port, element->key + i * (size + 4) + size, sizeof ends[i]->port);
    }
    buffer_append(data, &tuple, sizeof tuple);
}

static int delete_flow(struct mnl_socket *socket, const struct tuple *tuple, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_DELETE,
                        tuple->is_ipv4 ? NFPROTO_IPV4 : NFPROTO_IPV6, NLM_F_ACK);
    struct nlattr *reply = mnl_attr_nest_start(request, CTA_TUPLE_REPLY);
    struct nlattr *part = mnl_attr_nest_start(request, CTA_TUPLE_IP);
    size_t size = tuple->is_ipv4 ? 4 : 16;

    mnl_attr_put(request, tuple->is_ipv4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC, size,
                 tuple->source.address);
    mnl_attr_put(request, tuple->is_ipv4 ? CTA_IP_V4_DST : CTA_IP_V6_DST, size,
                 tuple->destination.address);
    mnl_attr_nest_end(request, part);
    part = mnl_attr_nest_start(request, CTA_TUPLE_PROTO);
    mnl_attr_put_u8(request, CTA_PROTO_NUM, IPPROTO_TCP);
    mnl_attr_put_u16(request, CTA_PROTO_SRC_PORT, tuple->source.port);
    mnl_attr_put_u16(request, CTA_PROTO_DST_PORT, tuple->destination.port);
    mnl_attr_nest_end(request, part);
    mnl_attr_nest_end(request, reply);
    if (nfnetlink_request(socket, request, NULL, NULL, error) == ERROR_NOT_FOUND) {
        error_clear(error);
    }
    return (int)error->code;
}

static void on_tick(uv_timer_t *timer)
{
    struct reconnect_watch *watch = timer->data;
    struct error error = ERROR_INIT;
    struct buffer noted = {0};
    int code = sets_read_raw(watch->socket, false, RECONNECTS_SET, collect, &noted, &error);
    const struct tuple *tuples = (const void *)noted.data;

    if (code == ERROR_NONE && buffer_failed(&noted)) {
        code = error_no_memory(&error);
    }
    for (size_t i = 0; code == ERROR_NONE && i < noted.size / sizeof *tuples; i++) {
        code = delete_flow(watch->socket, &tuples[i], &error);
    }
    buffer_close(&noted);
    if (code != ERROR_NONE && !watch->has_failed) {
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "Can't delete the old flows of clients that connect again",
                  LOG_TEXT("error", error.message));
    }
    watch->has_failed = code != ERROR_NONE;
}

int reconnect_watch_open(uv_loop_t *loop, struct reconnect_watch **ret_watch, struct error *error)
{
    struct reconnect_watch *watch = calloc(1, sizeof(*watch));

    if (watch == NULL) {
        return error_no_memory(error);
    }
    if (nfnetlink_open(&watch->socket, error) != ERROR_NONE) {
        free(watch);
        return (int)error->code;
    }
    uv_timer_init(loop, &watch->timer);
    watch->timer.data = watch;
    uv_timer_start(&watch->timer, on_tick, TICK_MS, TICK_MS);
    *ret_watch = watch;
    return ERROR_NONE;
}

static void on_closed(uv_handle_t *handle)
{
    struct reconnect_watch *watch = handle->data;

    nfnetlink_close(watch->socket);
    free(watch);
}

void reconnect_watch_close(struct reconnect_watch *watch)
{
    if (watch != NULL) {
        uv_close((uv_handle_t *)&watch->timer, on_closed);
    }
}

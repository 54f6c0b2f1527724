#include "traffic/dataplane/flows/reconnect_watch.h"

#include "traffic/dataplane/nat/reconnects.h"
#include "traffic/dataplane/netlink/sets.h"

#include <assert.h>
#include <netinet/in.h>

static_assert(2 * FLOW_READER_TICK_MS <= RECONNECTS_NOTED_MS, "A tick must find each element");

/* Appends the key in ELEMENT to the buffer DATA. The key is the tuple of the flow's replies, by
 * which the kernel finds the flow, too. nftables pads each field to 4 bytes. */
static void collect(void *data, const struct raw_element *element)
{
    const size_t size = element->family == 4 ? 4 : 16;
    struct flow key = {.protocol = IPPROTO_TCP};

    if (element->key_size == 2 * (size + 4)) {
        const uint8_t *address =
            sets_parse_endpoint(element->key, element->family, &key.client, &key.client_port);

        sets_parse_endpoint(address, element->family, &key.address, &key.port);
        buffer_append(data, &key, sizeof key);
    }
}

/* The client has begun a new connection from the same port, which a reset would end. */
static enum flow_verdict judge_flow(void *data, const struct flow *flow)
{
    (void)data;
    (void)flow;
    return FLOWS_DELETE_SILENTLY;
}

static int on_tick(void *data, struct error *error)
{
    struct reconnect_watch *watch = data;
    struct buffer *keys = &watch->request.keys;
    int code;

    if (watch->request.state != FLOW_READER_IDLE) {
        return ERROR_NONE;
    }
    code = sets_read_raw(flow_reader_get_socket(watch->reader), false, RECONNECTS_SET, collect,
                         keys, error);
    if (keys->size > 0 || buffer_failed(keys)) {
        flow_reader_submit(watch->reader, &watch->request, 0, 0);
    }
    return code;
}

void reconnect_watch_start(struct reconnect_watch *watch, struct flow_reader *reader)
{
    static const char failure[] = "Can't delete the old flows of clients that connect again";

    *watch = (struct reconnect_watch){
        .reader = reader,
        .poller = {.data = watch, .failure = failure, .poll = on_tick},
        .request = {.thread = FLOW_THREAD_LOOKUPS, .failure = failure, .visit = judge_flow}};
    flow_reader_add_poller(reader, &watch->poller);
}

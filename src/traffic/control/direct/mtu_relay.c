#include "traffic/control/direct/mtu_relay.h"

#include "base/xalloc.h"
#include "traffic/dataplane/direct/too_big.h"
#include "traffic/dataplane/netlink/nfnetlink.h"

#include <string.h>
#include <sys/param.h>

static const char digits[] = "0123456789abcdef";

static void write_one(void *data, const struct too_big *too_big)
{
    char text[2 * TOO_BIG_SIZE_6 + 1] = "";

    for (size_t i = 0; i < too_big->size; i++) {
        text[2 * i] = digits[too_big->bytes[i] >> 4];
        text[2 * i + 1] = digits[too_big->bytes[i] & 0xf];
    }
    json_write_string(data, text);
}

int mtu_relay_write(struct mnl_socket **socket, struct json_writer *w, struct error *error)
{
    int rv = *socket != NULL ? ERROR_NONE : nfnetlink_open(socket, error);

    json_write_array_begin(w);
    rv = rv != ERROR_NONE ? rv : too_big_read(*socket, write_one, w, error);
    json_write_array_end(w);
    if (rv != ERROR_NONE) {
        nfnetlink_close(*socket); /* The socket may hold the unread rest of a dump. */
        *socket = NULL;
    }
    return rv;
}

static bool read_one(const json_t *item, struct too_big *ret_too_big)
{
    const char *text = json_string_value(item);
    size_t length = json_string_length(item);

    if ((length != 2 * (size_t)TOO_BIG_SIZE_4 && length != 2 * (size_t)TOO_BIG_SIZE_6) ||
        strspn(text, digits) != length) {
        return false;
    }
    *ret_too_big = (struct too_big){.size = length / 2};
    for (size_t i = 0; i < length; i++) {
        uint8_t *byte = &ret_too_big->bytes[i / 2];

        *byte = (uint8_t)(*byte << 4 | (int)(strchr(digits, text[i]) - digits));
    }
    return true;
}

static bool is_translated(const struct vips *vips, const struct too_big *too_big)
{
    const struct ip address = too_big_get_address(too_big);
    const struct vip *vip = vips_find(vips, &address);

    return vip != NULL && vip->rules->kinds[KIND_BGP_NAT] && vip->is_held;
}

int mtu_relay_read(const struct vips *vips, const json_t *told, struct error *error)
{
    struct buffer all = {0};
    int rv;

    for (size_t i = 0; i < MIN(json_array_size(told), 2 * (size_t)TOO_BIG_MAX); i++) {
        struct too_big too_big;

        if (read_one(json_array_get(told, i), &too_big) && is_translated(vips, &too_big)) {
            xbuffer_append(&all, &too_big, sizeof too_big);
        }
    }
    rv = too_big_send((const void *)all.data, all.size / sizeof(struct too_big), error);
    buffer_close(&all);
    return rv;
}

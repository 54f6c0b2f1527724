/* rtnetlink.h - one request to the kernel's routing subsystem, with its answers. A request blocks
 * only for the kernel's lock. */
#ifndef LBSTATE_TRAFFIC_RTNETLINK_H
#define LBSTATE_TRAFFIC_RTNETLINK_H

#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>

/* How often to try a dump. Other programs change addresses and routes, too, which interrupts it. */
#define RTNETLINK_DUMP_ATTEMPTS 5

union rtnetlink_buffer {
    struct nlmsghdr header;
    uint64_t alignment; /* Some requests have 64-bit members. */
    char bytes[32768];  /* The most that the kernel puts into one part of a dump. */
};

/* Begins a request in BUFFER, and returns its zeroed header of HEADER_SIZE bytes. */
void *rtnetlink_begin(union rtnetlink_buffer *buffer, uint16_t type, uint16_t flags,
                      size_t header_size);

/* Sends the request in BUFFER, which must ask for a dump or an acknowledgement. Passes the answers
 * to TAKE, which may be NULL. Returns 0, or an errno. EINTR: a change has interrupted the dump.
 *
 * *SOCKET is opened if it is NULL, and the caller closes it. A failure other than the kernel's
 * refusal closes it, since it may hold the rest of a dump. A NULL SOCKET means a temporary one. */
int rtnetlink_ask(struct mnl_socket **socket, union rtnetlink_buffer *buffer, mnl_cb_t take,
                  void *data);

/* As rtnetlink_ask() with a temporary socket, for a dump that the kernel filters by its header. */
int rtnetlink_ask_filtered(union rtnetlink_buffer *buffer, mnl_cb_t take, void *data);

/* Returns a non-blocking socket that gets the notifications of the RTNLGRP_ constants in GROUPS.
 * NULL: errno says why not. */
struct mnl_socket *rtnetlink_open(const int *groups, size_t n_groups);

/* Closes a netlink socket of any family. SOCKET may be NULL. */
void rtnetlink_close(struct mnl_socket *socket);

/* These return the attribute with TYPE, or NULL. MESSAGE's own header has HEADER_SIZE bytes. NEST
 * may be NULL. */
const struct nlattr *rtnetlink_find(const struct nlmsghdr *message, size_t header_size,
                                    uint16_t type);
const struct nlattr *rtnetlink_find_nested(const struct nlattr *nest, uint16_t type);

/* Copies the payload of ATTRIBUTE to OUT. False: ATTRIBUTE is NULL, or doesn't have SIZE bytes. */
bool rtnetlink_get(const struct nlattr *attribute, void *out, size_t size);

/* As rtnetlink_get(), for the result of rtnetlink_find(). */
bool rtnetlink_read(const struct nlmsghdr *message, size_t header_size, uint16_t type, void *out,
                    size_t size);

/* Runs a block for each attribute of MESSAGE, whose own header has HEADER_SIZE bytes. EACH names a
 * new pointer. */
#define RTNETLINK_FOR_EACH_ATTRIBUTE(each, message, header_size)                                   \
    for (const struct nlattr *each = mnl_nlmsg_get_payload_offset(message, header_size);           \
         mnl_attr_ok(each,                                                                         \
                     (int)((char *)mnl_nlmsg_get_payload_tail(message) - (const char *)(each)));   \
         (each) = mnl_attr_next(each))

#endif

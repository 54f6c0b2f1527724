/* nfnetlink.h - requests to netfilter over netlink, with libmnl. The functions block.
 *
 * Errors: ERROR_FORBIDDEN: the process lacks CAP_NET_ADMIN. ERROR_NOT_FOUND: the object doesn't
 * exist. ERROR_CONFLICT: the object exists with another value. ERROR_NO_MEMORY. ERROR_IO: any other
 * failure of the socket, or refusal by the kernel, such as a full set. */
#ifndef LBSTATE_TRAFFIC_NFNETLINK_H
#define LBSTATE_TRAFFIC_NFNETLINK_H

#include "base/error.h"

#include <libmnl/libmnl.h>
#include <stdatomic.h>
#include <stdint.h>

/* The buffer size for any request but a batch. Declare the buffer alignas(struct nlmsghdr). */
#define NFNETLINK_REQUEST_SIZE 512

MUST_CHECK int nfnetlink_open(struct mnl_socket **ret_socket, struct error *error);

/* SOCKET may be NULL. */
void nfnetlink_close(struct mnl_socket *socket);

/* Writes the headers of a request to OUT. FAMILY is an NFPROTO_ constant. */
struct nlmsghdr *nfnetlink_begin(void *out, unsigned subsystem, unsigned type, uint8_t family,
                                 uint16_t flags);

/* Sends REQUEST, which has NLM_F_DUMP or NLM_F_ACK. Calls ON_MESSAGE, unless it is NULL, for each
 * message of the response. */
MUST_CHECK int nfnetlink_request(struct mnl_socket *socket, const struct nlmsghdr *request,
                                 void (*on_message)(void *data, const struct nlmsghdr *message),
                                 void *data, struct error *error);

/* As nfnetlink_request(), but ends with ERROR_CANCELED soon after another thread has set
 * *IS_CANCELED. SOCKET must then be closed. IS_CANCELED may be NULL. */
MUST_CHECK int
nfnetlink_request_until(struct mnl_socket *socket, const struct nlmsghdr *request,
                        void (*on_message)(void *data, const struct nlmsghdr *message), void *data,
                        const atomic_bool *is_canceled, struct error *error);

/* As nfnetlink_request(), to dump a set that packets change. Stops at the end of the set even if it
 * still grows, or when ON_MESSAGE sets *IS_ENOUGH. May reopen *SOCKET; NULL if that fails. */
MUST_CHECK int nfnetlink_dump_set(struct mnl_socket **socket, const struct nlmsghdr *request,
                                  void (*on_message)(void *data, const struct nlmsghdr *message),
                                  void *data, const bool *is_enough, struct error *error);

/* Sends the messages in BATCH as one transaction of nftables. None may have NLM_F_ACK. */
MUST_CHECK int nfnetlink_send_batch(struct mnl_socket *socket, void *batch, size_t size,
                                    struct error *error);

/* Gets the generation of nftables, which each commit of any program increments. */
MUST_CHECK int nfnetlink_get_generation(struct mnl_socket *socket, uint32_t *ret_generation,
                                        struct error *error);

uint8_t nfnetlink_get_family(const struct nlmsghdr *message);

/* Both functions return the first attribute of TYPE, or NULL. NEST may be NULL. */
const struct nlattr *nfnetlink_find(const struct nlmsghdr *message, uint16_t type);
const struct nlattr *nfnetlink_find_nested(const struct nlattr *nest, uint16_t type);

/* Returns the child of NEST after PREVIOUS, or the first one if PREVIOUS is NULL. NULL: there is
 * none. NEST may be NULL. */
const struct nlattr *nfnetlink_next(const struct nlattr *nest, const struct nlattr *previous);

/* True: ATTRIBUTE has this value; a number is in network order there. False for NULL. */
bool nfnetlink_is_u32(const struct nlattr *attribute, uint32_t number);
bool nfnetlink_is_text(const struct nlattr *attribute, const char *text);

#endif

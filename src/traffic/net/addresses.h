/* addresses.h - the floating addresses on this machine's interfaces, through rtnetlink.
 *
 * Each has the length of a host, no route, a lifetime, and a metric that marks it as lbstate's. An
 * IPv6 one is deprecated, so that it isn't chosen as a source, and skips the detection of duplicates.
 * The functions block only for the kernel's lock. */
#ifndef LBSTATE_TRAFFIC_ADDRESSES_H
#define LBSTATE_TRAFFIC_ADDRESSES_H

#include "base/buffer.h"
#include "base/error.h"
#include "rules/ip.h"

struct nlmsghdr;

struct placed_address {
    struct ip ip;
    int interface; /* Its index. */
};

/* True: MESSAGE describes a floating address. It may be any message of rtnetlink. */
bool addresses_is_floating(const struct nlmsghdr *message);

/* Replaces the content of ALL by a struct placed_address for each. ERROR_UNAVAILABLE: addresses have
 * changed during several attempts. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int addresses_list(struct buffer *all, struct error *error);

/* ERROR_CONFLICT: the interface has it already, as a floating address or not. ERROR_IO. */
MUST_CHECK int addresses_add(const struct placed_address *address, unsigned lifetime_s,
                             struct error *error);

/* The kernel would apply these to an administrator's address, too. So ADDRESS must just have been
 * listed. It is no error if it has expired since. ERROR_IO. */
MUST_CHECK int addresses_renew(const struct placed_address *address, unsigned lifetime_s,
                               struct error *error);
MUST_CHECK int addresses_remove(const struct placed_address *address, struct error *error);

#endif

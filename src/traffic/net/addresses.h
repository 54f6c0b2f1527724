/* addresses.h - adds, lists and removes the floating addresses on this machine's interfaces.
 *
 * Each is a /32 or /128 without a route, with a lifetime, and with a metric that marks it as
 * lbstate's. An IPv6 address skips duplicate address detection, and is deprecated so that it isn't
 * chosen as a source. The functions use rtnetlink, and block only for the kernel's lock. */
#ifndef LBSTATE_TRAFFIC_ADDRESSES_H
#define LBSTATE_TRAFFIC_ADDRESSES_H

#include "base/buffer.h"
#include "base/error.h"
#include "rules/ip.h"

struct nlmsghdr;

struct placed_address {
    struct ip ip;
    int interface; /* The index of the interface. */
};

/* True: MESSAGE describes a floating address. It may be any message of rtnetlink. */
bool addresses_is_floating(const struct nlmsghdr *message);

/* Replaces the content of ALL by a struct placed_address for each floating address.
 * ERROR_UNAVAILABLE: changes kept interrupting the dump. ERROR_IO, ERROR_NO_MEMORY: it failed. */
MUST_CHECK int addresses_list(struct buffer *all, struct error *error);

/* Adds ADDRESS to its interface. ERROR_CONFLICT: it is there already, floating or not. ERROR_IO:
 * the kernel refuses for another reason. */
MUST_CHECK int addresses_add(const struct placed_address *address, unsigned lifetime_s,
                             struct error *error);

/* These renew or remove ADDRESS, even if it has expired. They can't tell it from an administrator's
 * address, so it must come from a recent addresses_list(). ERROR_IO: the kernel refuses. */
MUST_CHECK int addresses_renew(const struct placed_address *address, unsigned lifetime_s,
                               struct error *error);
MUST_CHECK int addresses_remove(const struct placed_address *address, struct error *error);

#endif

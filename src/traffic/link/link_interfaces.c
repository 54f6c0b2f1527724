/* The functions of link.h that only read the interfaces. */
#include "traffic/link/link.h"

const struct interface *link_find_place(const struct link *link, const struct ip *address,
                                        const char *parent)
{
    const struct ip_subnet host = ip_host_subnet(address);

    return interfaces_find(link_get_interfaces(link), &host, parent);
}

const struct interface *link_locate(const struct link *link, const struct ip_subnet *subnet,
                                    const char *parent)
{
    return interfaces_locate(link_get_interfaces(link), subnet, parent);
}

const struct interface *link_get_interface(const struct link *link, int index)
{
    return interfaces_get(link_get_interfaces(link), index);
}

struct ip link_find_own_address(const struct link *link, const struct ip *address,
                                const char *parent)
{
    return interfaces_find_own(link_get_interfaces(link), link_find_place(link, address, parent),
                               address);
}

bool link_is_own_address(const struct link *link, const struct ip *address)
{
    return interfaces_have_address(link_get_interfaces(link), address);
}

bool link_is_on_loopback(const struct link *link, const struct ip *address)
{
    return interfaces_loop_back(link_get_interfaces(link), address);
}

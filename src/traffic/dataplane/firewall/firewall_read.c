/* Reads the rules of both nftables and iptables-legacy. */
#include "traffic/dataplane/firewall/firewall_rules.h"

int firewall_read(struct firewall *firewall, bool insists, struct error *error)
{
    int code = firewall_read_nft(firewall, error);

    return code != ERROR_NONE ? code : firewall_read_legacy(firewall, insists, error);
}

bool firewall_may_differ(const struct firewall *firewall, bool insists)
{
    return firewall->has_legacy || firewall_finds_legacy(insists) ||
           !firewall_has_generation(firewall->generation);
}

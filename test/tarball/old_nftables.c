/* For LD_PRELOAD: refuses what libnftables 1.0.2 refuses of our rules, and loads nothing. */
#include <nftables/libnftables.h>
#include <string.h>

int nft_run_cmd_from_buffer(struct nft_ctx *nft, const char *buf)
{
    (void)nft;
    return strstr(buf, ". numgen") != NULL ? -1 : 0;
}

/* Loaded into lbtrafficd by LD_PRELOAD: its rules give out only the source ports in $FEW_PORTS, such
 * as 49408-65535. That concerns flows of IPv4 from a listen address. The rules' flags stay, so the
 * kernel searches as it does among all ports. lbtrafficd would undo an edit of the loaded rules. */
#include <dlfcn.h>
#include <nftables/libnftables.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SNAT       "snat ip to ct original ip daddr"
#define HIGH_PORTS " : 1024-65535"

static void write_narrowed(FILE *out, const char *text, const char *ports)
{
    const char *snat;

    while ((snat = strstr(text, SNAT)) != NULL) {
        fwrite(text, 1, (size_t)(snat - text), out);
        text = snat + strlen(SNAT);
        if (strncmp(text, HIGH_PORTS, strlen(HIGH_PORTS)) == 0) {
            fprintf(out, SNAT " : %s", ports);
            text += strlen(HIGH_PORTS);
        } else if (*text == '\n') {
            fprintf(out, "meta l4proto tcp " SNAT " : %s", ports); /* A range needs a protocol. */
        } else {
            fputs(SNAT, out);
        }
    }
    fputs(text, out);
}

int nft_run_cmd_from_buffer(struct nft_ctx *nft, const char *buf)
{
    int (*run)(struct nft_ctx *, const char *);
    const char *ports = getenv("FEW_PORTS");
    char *narrowed = NULL;
    size_t size;
    FILE *out = open_memstream(&narrowed, &size);
    int status;

    *(void **)&run = dlsym(RTLD_NEXT, "nft_run_cmd_from_buffer");
    if (run == NULL || ports == NULL || out == NULL) {
        abort();
    }
    write_narrowed(out, buf, ports);
    if (fclose(out) != 0) {
        abort();
    }
    status = run(nft, narrowed);
    free(narrowed);
    return status;
}

/* Loaded into lbtrafficd by LD_PRELOAD: the ranges of source ports in its rules shrink towards 65535, by
 * the factor $PORTS_DIVISOR. That concerns flows of IPv4 from a listen address. The rules' flags stay, so
 * the kernel searches as it does among all ports. lbtrafficd would undo an edit of the loaded rules. */
#include <dlfcn.h>
#include <nftables/libnftables.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SNAT "snat ip to ct original ip daddr"

static void write_range(FILE *out, long first, long last, long divisor)
{
    fprintf(out, SNAT " : %ld-%ld", 65536 - (65536 - first) / divisor,
            65535 - (65535 - last) / divisor);
}

static void write_narrowed(FILE *out, const char *text, long divisor)
{
    const char *snat;

    while ((snat = strstr(text, SNAT)) != NULL) {
        fwrite(text, 1, (size_t)(snat - text), out);
        text = snat + strlen(SNAT);
        if (strncmp(text, " : ", 3) == 0) {
            char *end;
            const long first = strtol(text + 3, &end, 10);

            write_range(out, first, strtol(end + 1, &end, 10), divisor);
            text = end;
        } else if (*text == '\n') {
            fputs("meta l4proto tcp ", out); /* A range needs a protocol. */
            write_range(out, 1024, 65535, divisor);
        } else {
            fputs(SNAT, out);
        }
    }
    fputs(text, out);
}

int nft_run_cmd_from_buffer(struct nft_ctx *nft, const char *buf)
{
    int (*run)(struct nft_ctx *, const char *);
    const char *setting = getenv("PORTS_DIVISOR");
    const long divisor = setting == NULL ? 0 : strtol(setting, NULL, 10);
    char *narrowed = NULL;
    size_t size;
    FILE *out = open_memstream(&narrowed, &size);
    int status;

    *(void **)&run = dlsym(RTLD_NEXT, "nft_run_cmd_from_buffer");
    if (run == NULL || divisor <= 0 || out == NULL) {
        abort();
    }
    write_narrowed(out, buf, divisor);
    if (fclose(out) != 0) {
        abort();
    }
    status = run(nft, narrowed);
    free(narrowed);
    return status;
}

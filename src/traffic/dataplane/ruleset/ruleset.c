#include "traffic/dataplane/ruleset/ruleset.h"

#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/dataplane/netlink/nfnetlink.h"
#include "traffic/dataplane/netlink/sets.h"

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <nftables/libnftables.h>
#include <stdalign.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define SEND_BUFFER_SIZE (1 << 20)

struct ruleset {
    struct nft_ctx *context;
    struct mnl_socket *socket;
    bool has_log; /* The kernel accepts the statements `log group` and `limit`. */
    bool has_labels;
    bool has_mangling;
    bool has_option_reset;
};

/* libnftables reads the sets of all tables before a load, and version 1.0.6 crashes on sets that
 * nft 1.1 has made. If the last command lists one set, the library reads only that set's table. */
static const struct {
    const char *name;
    const char *listed_set;
    uint8_t family;
} tables[] = {
    [TABLE_INET] = {"inet " RULESET_TABLE, RULESET_ALIVE_SET, NFPROTO_INET},
    [TABLE_NETDEV] = {"netdev " RULESET_TABLE, RULESET_ALIVE_SET, NFPROTO_NETDEV},
    [TABLE_ARP] = {"arp " RULESET_TABLE, "placed", NFPROTO_ARP},
    [TABLE_FEATURES] = {"inet " RULESET_TABLE "_test", "test", NFPROTO_INET},
};

/* The first line of nft's OUTPUT is "LOCATION: Error: REASON". */
static int set_nft_error(const char *output, struct error *error)
{
    const char *reason = strstr(output, "Error: ");

    reason = reason == NULL ? output : reason + strlen("Error: ");
    return error_set(error, ERROR_IO, "nftables: %.*s", (int)strcspn(reason, "\n"), reason);
}

/* Returns a libnftables context whose send buffer is enlarged to hold all rules; nft 1.0.6 fails to
 * do that in a user namespace. The library hides its socket, so this function assumes that the
 * socket gets the lowest free descriptor. If it doesn't, the buffer stays small, and loads fail. */
static struct nft_ctx *new_context(void)
{
    const int size = SEND_BUFFER_SIZE;
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct nft_ctx *context;
    int domain = AF_UNSPEC;
    socklen_t domain_size = sizeof(domain);

    if (fd >= 0) {
        close(fd);
    }
    context = xalloc_check(nft_ctx_new(NFT_CTX_DEFAULT));
    if (fd >= 0 && getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &domain_size) == 0 &&
        domain == AF_NETLINK) {
        (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
    }
    return context;
}

static bool declares(const char *text, const char *keyword, const char *name)
{
    char head[NFT_NAME_MAXLEN + 16];

    snprintf(head, sizeof head, "%s %s {", keyword, name);
    return strstr(text, head) != NULL;
}

/* A flush deletes only rules. This appends commands to delete the kernel's sets or chains that TEXT
 * doesn't declare: those of an earlier release, and optional ones that are no longer needed. */
static int write_deletions(struct mnl_socket *socket, enum table_kind table, enum object_kind kind,
                           struct buffer *text, struct error *error)
{
    const char *keyword = kind == OBJECT_CHAIN ? "chain" : "set";
    struct buffer names = {0};
    int code = sets_list_names(socket, tables[table].family, kind, &names, error);
    char *rest;
    const char *name;

    xbuffer_append(&names, "", 1);
    rest = code == ERROR_NONE ? names.data : NULL;
    while ((name = strsep(&rest, " ")) != NULL && *name != '\0') {
        if (!declares(xalloc_string(text), keyword, name) &&
            !(kind == OBJECT_SET && declares(text->data, "map", name))) {
            buffer_printf(text, "delete %s %s %s\n", keyword, tables[table].name, name);
        }
    }
    buffer_close(&names);
    return code;
}

static int run(struct nft_ctx *context, enum table_kind table, struct buffer *text,
               struct error *error)
{
    int status;

    buffer_printf(text, "list set %s %s\n", tables[table].name, tables[table].listed_set);
    status = nft_run_cmd_from_buffer(context, xalloc_string(text));
    (void)nft_ctx_get_output_buffer(context); /* Reading the buffer empties it. */
    return status == 0 ? ERROR_NONE : set_nft_error(nft_ctx_get_error_buffer(context), error);
}

/* Runs the commands in TEXT, and deletes the sets and chains that TEXT doesn't declare. Sets go
 * first, because a map may refer to a chain. If this fails, TEXT is run again without the
 * deletions, because an error would make the caller replace the whole table. */
static int run_with_deletions(const struct ruleset *ruleset, enum table_kind table,
                              struct buffer *text, struct error *error)
{
    const size_t size = text->size;
    struct error first = ERROR_INIT;
    int code;

    if (write_deletions(ruleset->socket, table, OBJECT_SET, text, &first) == ERROR_NONE &&
        write_deletions(ruleset->socket, table, OBJECT_CHAIN, text, &first) == ERROR_NONE &&
        text->size > size && run(ruleset->context, table, text, &first) == ERROR_NONE) {
        return ERROR_NONE;
    }
    text->size = size;
    code = run(ruleset->context, table, text, error);
    if (code == ERROR_NONE && first.code != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "forwarding", "Can't delete unused sets and chains",
                  LOG_TEXT("error", first.message));
    }
    return code;
}

/* REMOVAL is the command for the table's old contents: "flush", "delete", or NULL for none. */
static int load(const struct ruleset *ruleset, enum table_kind table, const char *removal,
                const struct table_variant *variant, struct error *error)
{
    const char *name = tables[table].name;
    struct buffer text = {0};
    int code;

    if (removal != NULL) {
        buffer_printf(&text, "add table %s\n%s table %s\n", name, removal, name);
    }
    buffer_printf(&text, "table %s {\n", name);
    code = tables_write(table, variant, &text, error);
    buffer_append_string(&text, "}\n");
    if (code == ERROR_NONE) {
        code = removal != NULL && strcmp(removal, "flush") == 0
                   ? run_with_deletions(ruleset, table, &text, error)
                   : run(ruleset->context, table, &text, error);
    }
    buffer_close(&text);
    return code;
}

/* Tests for a statement that a kernel may lack. The test has its own context, because a dry run
 * leaves its objects in the library's cache. */
static bool kernel_accepts(struct table_variant variant)
{
    struct nft_ctx *context = nft_ctx_new(NFT_CTX_DEFAULT);
    struct error error = ERROR_INIT;
    bool is_accepted = false;

    if (context != NULL) {
        nft_ctx_set_dry_run(context, true);
        is_accepted = nft_ctx_buffer_output(context) == 0 && nft_ctx_buffer_error(context) == 0 &&
                      load(&(struct ruleset){.context = context}, TABLE_FEATURES, NULL, &variant,
                           &error) == ERROR_NONE;
        nft_ctx_free(context);
    }
    return is_accepted;
}

/* True: libnftables accepts a plain set, but none with a number in its key. The two dry runs are
 * slow, so they are skipped if HAS_LOG or HAS_LABELS is set: the tests for those use such a key. */
static bool is_library_too_old(const struct ruleset *ruleset)
{
    return !ruleset->has_log && !ruleset->has_labels &&
           kernel_accepts((struct table_variant){.has_plain_key = true}) &&
           !kernel_accepts((struct table_variant){0});
}

int ruleset_open(struct ruleset **ret_ruleset, struct error *error)
{
    struct ruleset *ruleset = xcalloc(1, sizeof(*ruleset));

    /* Open a socket first, because libnftables ends the process if it gets no netlink socket. */
    if (nfnetlink_open(&ruleset->socket, error) != ERROR_NONE) {
        free(ruleset);
        return (int)error->code;
    }
    ruleset->has_log = kernel_accepts((struct table_variant){.has_log = true});
    ruleset->has_labels = kernel_accepts((struct table_variant){.has_labels = true});
    ruleset->has_mangling = kernel_accepts((struct table_variant){.has_mangling = true});
    ruleset->has_option_reset = kernel_accepts((struct table_variant){.has_option_reset = true});
    if (is_library_too_old(ruleset)) {
        ruleset_close(ruleset);
        return error_set(error, ERROR_CONFLICT,
                         "libnftables is too old: lbtrafficd needs 1.0.6 or later");
    }
    ruleset->context = new_context();
    if (nft_ctx_buffer_output(ruleset->context) != 0 ||
        nft_ctx_buffer_error(ruleset->context) != 0) {
        xalloc_die();
    }
    *ret_ruleset = ruleset;
    return ERROR_NONE;
}

void ruleset_close(struct ruleset *ruleset)
{
    if (ruleset != NULL && ruleset->context != NULL) {
        nft_ctx_free(ruleset->context);
    }
    nfnetlink_close(ruleset == NULL ? NULL : ruleset->socket);
    free(ruleset);
}

struct kernel_gaps ruleset_get_gaps(const struct ruleset *ruleset)
{
    return (struct kernel_gaps){.lacks_log = !ruleset->has_log,
                                .lacks_labels = !ruleset->has_labels};
}

int ruleset_load(struct ruleset *ruleset, const struct bridges *bridges,
                 struct ruleset_extras extras, bool replaces, struct error *error)
{
    const struct table_variant variant = {.extras = extras,
                                          .bridges = bridges,
                                          .has_log = ruleset->has_log,
                                          .has_labels = ruleset->has_labels,
                                          .has_mangling = ruleset->has_mangling,
                                          .has_option_reset = ruleset->has_option_reset};

    return load(ruleset, TABLE_INET, replaces ? "delete" : "flush", &variant, error);
}

int ruleset_load_direct(struct ruleset *ruleset, const struct entrances *entrances,
                        struct ruleset_extras extras, bool replaces, struct error *error)
{
    const struct table_variant variant = {
        .extras = extras, .entrances = entrances, .has_log = ruleset->has_log};

    return load(ruleset, TABLE_NETDEV, replaces ? "delete" : "flush", &variant, error);
}

int ruleset_load_arp(struct ruleset *ruleset, struct error *error)
{
    return load(ruleset, TABLE_ARP, "flush", &(struct table_variant){0}, error);
}

static int check(bool is_direct, const struct timeouts *timeouts, struct error *error)
{
    const struct ruleset_extras extras = {.has_ipv4 = true,
                                          .has_ipv6 = true,
                                          .has_udp = true,
                                          .has_direct = true,
                                          .has_allow = true,
                                          .has_hashing = true,
                                          .has_client_source = true,
                                          .has_node_source = true,
                                          .has_second_try = true,
                                          .has_served = true,
                                          .has_watch = true,
                                          .has_unwatched = true,
                                          .has_unchecked = true,
                                          .has_own_targets = true,
                                          .has_floating = true,
                                          .has_other_ports = true,
                                          .has_bgp = true,
                                          .has_mute = true,
                                          .has_barriers = true,
                                          .has_source_pools = true,
                                          .has_port_reuse = true,
                                          .has_kept_ports = true,
                                          .has_affinity = true,
                                          .has_early_filter = true,
                                          .has_connection_events = true,
                                          .timeouts = timeouts};
    struct ruleset *ruleset = NULL;
    int code = ruleset_open(&ruleset, error);

    if (ruleset != NULL) {
        nft_ctx_set_dry_run(ruleset->context, true);
        code = is_direct
                   ? ruleset_load_direct(ruleset, &(struct entrances){0}, extras, false, error)
                   : ruleset_load(ruleset, NULL, extras, false, error);
    }
    ruleset_close(ruleset);
    return code;
}

int ruleset_check(bool is_direct, struct error *error)
{
    return check(is_direct, NULL, error);
}

int ruleset_check_timeouts(struct error *error)
{
    struct timeouts timeouts = {0};

    (void)timeouts_read_host(&timeouts);
    return check(false, &timeouts, error);
}

/* Writes messages that delete a table, and returns their size. The table is added first, because
 * deleting a missing table would fail. */
static size_t put_deletion(char *out, uint8_t family)
{
    static const unsigned types[] = {NFT_MSG_NEWTABLE, NFT_MSG_DELTABLE};
    size_t size = 0;

    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        struct nlmsghdr *message =
            nfnetlink_begin(out + size, NFNL_SUBSYS_NFTABLES, types[i], family, 0);

        mnl_attr_put_strz(message, NFTA_TABLE_NAME, RULESET_TABLE);
        size += message->nlmsg_len;
    }
    return size;
}

/* Tables are deleted over netlink. libnftables 1.0.6 may crash unless its input ends by listing one
 * of the table's sets, which is impossible after deleting the table. */
int ruleset_delete_direct(struct mnl_socket *socket, struct error *error)
{
    alignas(struct nlmsghdr) char batch[NFNETLINK_REQUEST_SIZE] = {0};

    return nfnetlink_send_batch(socket, batch, put_deletion(batch, NFPROTO_NETDEV), error);
}

int ruleset_delete(struct mnl_socket *socket, struct error *error)
{
    alignas(struct nlmsghdr) char batch[NFNETLINK_REQUEST_SIZE] = {0};
    size_t size = put_deletion(batch, NFPROTO_INET);

    /* A kernel may lack the family arp. */
    if (sets_have_table(socket, NFPROTO_ARP)) {
        size += put_deletion(batch + size, NFPROTO_ARP);
    }
    size += put_deletion(batch + size, NFPROTO_NETDEV);
    return nfnetlink_send_batch(socket, batch, size, error);
}

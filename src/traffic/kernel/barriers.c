#include "traffic/kernel/barriers.h"

#include "base/log.h"
#include "traffic/kernel/direct_rules.h"
#include "traffic/kernel/loader.h"
#include "traffic/kernel/rule_text.h"
#include "traffic/net/rtnetlink.h"

#include <errno.h>
#include <linux/xfrm.h>
#include <string.h>

/* It tells a barrier from the policies of other programs. */
#define PRIORITY 27746 /* "lb" */

#define MARK "0x08000000"

/* The errno of a kernel without XFRM. Each further try would run modprobe. */
#define UNSUPPORTED EPROTONOSUPPORT

/* The hook comes last, so that neither firewalls nor policy routing see the mark. A socket may inherit
 * a packet's mark (tcp_fwmark_accept), so that of another program stays as it is. */
static const char chains[] = "chain pass_barrier {\n"
                             "    meta mark set " MARK "\n"
                             "}\n"

                             "chain barriers_input {\n"
                             "    type filter hook input priority 2000000000; policy accept;\n"
                             "    meta mark != 0 accept\n"
                             "    meta priority " DIRECT_RULES_LOCAL " goto pass_barrier\n"
                             "}\n";

/* The address alone isn't enough: a packet may have passed the other hooks just before the rules came
 * back. A policy judges a translated packet by its former destination. */
static const char family_rules[] =
    "chain barriers_input {\n"
    "    $ daddr @passed_$ iiftype loopback goto pass_barrier\n"
    "    meta nfproto ipv# ct status dnat ct original $ daddr @passed_$ goto pass_barrier\n"
    "    meta nfproto ipv# ct direction reply ct reply $ daddr @passed_$ goto pass_barrier\n"
    "}\n";

void barriers_write_rules(struct buffer *text)
{
    buffer_append_string(text, chains);
    rule_text_expand(text, &rule_families[0], family_rules);
    rule_text_expand(text, &rule_families[1], family_rules);
}

/* Returns 0, or an errno, as do the next functions. *SOCKET is as for rtnetlink_ask(). */
static int ask(struct mnl_socket **socket, union rtnetlink_buffer *buffer, mnl_cb_t take,
               void *data)
{
    if (*socket == NULL) {
        *socket = mnl_socket_open2(NETLINK_XFRM, SOCK_CLOEXEC);
    }
    return *socket == NULL ? errno : rtnetlink_ask(socket, buffer, take, data);
}

static void close_socket(struct mnl_socket *socket)
{
    if (socket != NULL) {
        mnl_socket_close(socket);
    }
}

/* Completes a request about the barrier of ADDRESS. SELECTOR is in BUFFER. */
static int ask_about(struct mnl_socket **socket, union rtnetlink_buffer *buffer,
                     struct xfrm_selector *selector, const struct ip *address)
{
    const struct xfrm_mark unmarked = {.v = 0, .m = UINT32_MAX};

    selector->family = address->family == 4 ? AF_INET : AF_INET6;
    selector->prefixlen_d = address->family == 4 ? 32 : 128;
    memcpy(&selector->daddr, address->bytes, selector->prefixlen_d / 8U);
    mnl_attr_put(&buffer->header, XFRMA_MARK, sizeof unmarked, &unmarked);
    return ask(socket, buffer, NULL, NULL);
}

static int put(struct mnl_socket **socket, const struct ip *address)
{
    union rtnetlink_buffer buffer;
    struct xfrm_userpolicy_info *policy =
        rtnetlink_begin(&buffer, XFRM_MSG_UPDPOLICY, NLM_F_ACK, sizeof *policy);

    policy->dir = XFRM_POLICY_IN;
    policy->action = XFRM_POLICY_BLOCK;
    policy->priority = PRIORITY;
    policy->lft.hard_add_expires_seconds = RULESET_ALIVE_S;
    return ask_about(socket, &buffer, &policy->sel, address);
}

static int lift(struct mnl_socket **socket, const struct ip *address)
{
    union rtnetlink_buffer buffer;
    struct xfrm_userpolicy_id *id =
        rtnetlink_begin(&buffer, XFRM_MSG_DELPOLICY, NLM_F_ACK, sizeof *id);
    int errno_value;

    id->dir = XFRM_POLICY_IN;
    errno_value = ask_about(socket, &buffer, &id->sel, address);
    return errno_value == ENOENT ? 0 : errno_value;
}

/* Returns the index of ADDRESS, or the number of the barriers. */
static size_t find(const struct barriers *barriers, const struct ip *address)
{
    size_t i = 0;

    while (i < barriers->n && ip_compare(&barriers->addresses[i], address) != 0) {
        i++;
    }
    return i;
}

static int collect(const struct nlmsghdr *message, void *data)
{
    struct xfrm_userpolicy_info policy; /* The messages of a dump aren't aligned for it. */

    if (mnl_nlmsg_get_payload_len(message) < sizeof policy) {
        return MNL_CB_OK;
    }
    memcpy(&policy, mnl_nlmsg_get_payload(message), sizeof policy);
    if (policy.dir == XFRM_POLICY_IN && policy.action == XFRM_POLICY_BLOCK &&
        policy.priority == PRIORITY) {
        struct ip address = {.family = policy.sel.family == AF_INET ? 4 : 6};

        memcpy(address.bytes, &policy.sel.daddr, address.family == 4 ? 4 : 16);
        buffer_append(data, &address, sizeof address);
    }
    return MNL_CB_OK;
}

/* Removes the kernel's barriers that aren't among BARRIERS. */
static int lift_strays(struct mnl_socket **socket, const struct barriers *barriers)
{
    union rtnetlink_buffer buffer;
    struct buffer found = {0};
    const struct ip *addresses;
    int errno_value;

    rtnetlink_begin(&buffer, XFRM_MSG_GETPOLICY, NLM_F_DUMP, 0);
    errno_value = ask(socket, &buffer, collect, &found);
    if (errno_value == 0 && buffer_failed(&found)) {
        errno_value = ENOMEM;
    }
    addresses = (const void *)found.data;
    for (size_t i = 0; errno_value == 0 && i < found.size / sizeof *addresses; i++) {
        if (find(barriers, &addresses[i]) == barriers->n) {
            errno_value = lift(socket, &addresses[i]);
        }
    }
    buffer_close(&found);
    return errno_value;
}

static void update_kernel(struct barriers *barriers, bool puts)
{
    struct mnl_socket *socket = NULL;
    struct error error = ERROR_INIT;
    int errno_value = 0;

    if (barriers->failure == UNSUPPORTED || (!barriers->has_strays && !puts)) {
        return;
    }
    if (barriers->has_strays) {
        errno_value = lift_strays(&socket, barriers);
        barriers->has_strays = errno_value != 0;
    }
    for (size_t i = 0; puts && errno_value == 0 && i < barriers->n; i++) {
        errno_value = put(&socket, &barriers->addresses[i]);
    }
    close_socket(socket);
    if (errno_value != 0 && errno_value != barriers->failure) {
        error_errno(&error, ERROR_IO, errno_value, "Can't change the policies of XFRM");
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "If this node is a backend of direct return, a flush of nftables resets clients",
                  LOG_TEXT("error", error.message));
    }
    barriers->failure = errno_value;
}

/* A node that is no target any more keeps the barrier, because it may still have the address. */
void barriers_follow(struct barriers *barriers, const struct load_change *changes, size_t n_changes,
                     bool renews)
{
    for (size_t i = 0; i < n_changes; i++) {
        const struct load_change *change = &changes[i];
        const struct service *service = change->refusal == NULL ? change->new_service : NULL;
        bool is_direct = service != NULL && service->is_direct;
        size_t at = find(barriers, &change->address);

        /* An earlier run may have left some. Other nodes needn't load the kernel's module. */
        if (is_direct && !barriers->has_seen_direct) {
            barriers->has_seen_direct = barriers->has_strays = true;
        }
        if (!is_direct || !change->is_held) {
            if (at < barriers->n) {
                barriers->addresses[at] = barriers->addresses[--barriers->n];
                barriers->has_strays = true;
            }
        } else if (service->has_own_target && at == barriers->n && at < BARRIERS_MAX) {
            barriers->addresses[barriers->n++] = change->address;
            renews = true;
        }
    }
    update_kernel(barriers, renews && barriers->n > 0);
}

void barriers_close(struct barriers *barriers)
{
    barriers->has_strays |= barriers->n > 0;
    barriers->n = 0;
    update_kernel(barriers, false);
}

int barriers_clean_up(struct error *error)
{
    struct mnl_socket *socket = NULL;
    int errno_value = lift_strays(&socket, &(struct barriers){0});

    close_socket(socket);
    return errno_value == 0 || errno_value == UNSUPPORTED
               ? ERROR_NONE
               : error_errno(error, ERROR_IO, errno_value, "Can't remove the policies of XFRM");
}

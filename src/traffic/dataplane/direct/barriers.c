#include "traffic/dataplane/direct/barriers.h"

#include "base/buffer.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/dataplane/direct/entrances.h"
#include "traffic/dataplane/nat/address_state.h"
#include "traffic/dataplane/netlink/table_names.h"
#include "traffic/net/rtnetlink.h"
#include "traffic/net/sysctl.h"

#include <errno.h>
#include <linux/xfrm.h>
#include <stdlib.h>
#include <string.h>

/* This policy priority distinguishes a barrier from the policies of other programs. */
#define PRIORITY 27746 /* "lb" in ASCII. */

/* The errno of a kernel without XFRM. It is never retried, as each retry would run modprobe. */
#define UNSUPPORTED EPROTONOSUPPORT

struct barrier {
    struct hash_entry entry;
    struct ip address;
    bool is_chosen;
};

struct policies {
    struct buffer barriers; /* Of struct ip: the addresses that have a barrier. */
    bool read_mark;         /* Another program's policy tests BARRIERS_MARK, so it can't be used. */
};

/* Sends an XFRM request; opens *SOCKET if NULL. Returns 0 or an errno, as do put() and lift(). */
static int ask(struct mnl_socket **socket, union rtnetlink_buffer *buffer, mnl_cb_t take,
               void *data)
{
    if (*socket == NULL) {
        *socket = mnl_socket_open2(NETLINK_XFRM, SOCK_CLOEXEC);
    }
    return *socket == NULL ? errno : rtnetlink_ask(socket, buffer, take, data);
}

/* Completes and sends the request in BUFFER for ADDRESS' barrier. SELECTOR points into BUFFER. */
static int ask_about(struct mnl_socket **socket, union rtnetlink_buffer *buffer,
                     struct xfrm_selector *selector, const struct ip *address)
{
    const struct xfrm_mark unmarked = {.v = 0, .m = BARRIERS_MARK};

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

static struct barrier *find(const struct barriers *barriers, const struct ip *address)
{
    return hash_table_object(hash_table_find(&barriers->wanted, address, sizeof *address),
                             struct barrier, entry);
}

static void forget(struct barriers *barriers, struct barrier *barrier)
{
    barriers->n_chosen -= barrier->is_chosen;
    barriers->has_strays |= barrier->is_chosen;
    hash_table_remove(&barriers->wanted, &barrier->entry);
    free(barrier);
}

static bool reads_mark(const struct nlmsghdr *message)
{
    struct xfrm_mark mark = {0};

    RTNETLINK_FOR_EACH_ATTRIBUTE(attribute, message, sizeof(struct xfrm_userpolicy_info)) {
        if (mnl_attr_get_type(attribute) == XFRMA_MARK &&
            mnl_attr_get_payload_len(attribute) == sizeof mark) {
            memcpy(&mark, mnl_attr_get_payload(attribute), sizeof mark);
        }
    }
    return (mark.m & BARRIERS_MARK) != 0;
}

static int collect(const struct nlmsghdr *message, void *data)
{
    struct xfrm_userpolicy_info policy; /* A copy, because a dump's payload isn't aligned. */
    struct policies *policies = data;

    if (mnl_nlmsg_get_payload_len(message) < sizeof policy) {
        return MNL_CB_OK;
    }
    memcpy(&policy, mnl_nlmsg_get_payload(message), sizeof policy);
    if (policy.dir != XFRM_POLICY_IN) {
        return MNL_CB_OK;
    }
    if (policy.action == XFRM_POLICY_BLOCK && policy.priority == PRIORITY) {
        struct ip address = {.family = policy.sel.family == AF_INET ? 4 : 6};

        memcpy(address.bytes, &policy.sel.daddr, ip_size(&address));
        xbuffer_append(&policies->barriers, &address, sizeof address);
    } else {
        policies->read_mark |= reads_mark(message);
    }
    return MNL_CB_OK;
}

/* True: a sysctl makes replies inherit the mark of the request, and so BARRIERS_MARK. The replies
 * would then no longer match a routing rule such as `fwmark 1 lookup 100`. */
static bool answers_inherit_marks(void)
{
    return sysctl_read("ipv4/tcp_fwmark_accept") > 0 || sysctl_read("ipv4/fwmark_reflect") > 0 ||
           sysctl_read("ipv6/fwmark_reflect") > 0;
}

/* True: the sysctl disable_policy makes the kernel ignore the barriers of FAMILY. For IPv4 the
 * ENTRANCES' settings count; for IPv6 that of lo, where a backend has the listen address. */
static bool skips_policies(int family, const struct entrances *entrances)
{
    bool skips = sysctl_read("ipv%d/conf/all/disable_policy", family) > 0;

    for (size_t i = 0; family == 4 && i < entrances->n; i++) {
        skips |= sysctl_read("ipv4/conf/%s/disable_policy", entrances->all[i].name) > 0;
    }
    return skips || (family == 6 && sysctl_read("ipv6/conf/lo/disable_policy") > 0);
}

/* Dumps the kernel's policies, and removes the unwanted barriers. Returns 0 or an errno. */
static int review(struct mnl_socket **socket, struct barriers *barriers)
{
    union rtnetlink_buffer buffer;
    struct policies found = {0};
    const struct ip *addresses;
    int errno_value;

    rtnetlink_begin(&buffer, XFRM_MSG_GETPOLICY, NLM_F_DUMP, 0);
    errno_value = ask(socket, &buffer, collect, &found);
    if (errno_value == 0 && barriers->n_chosen > 0) {
        barriers->needs_plain_marks = found.read_mark || answers_inherit_marks();
    }
    addresses = (const void *)found.barriers.data;
    for (size_t i = 0; errno_value == 0 && i < found.barriers.size / sizeof *addresses; i++) {
        const struct barrier *barrier = find(barriers, &addresses[i]);

        if (barrier == NULL || !barrier->is_chosen || barriers->needs_plain_marks) {
            errno_value = lift(socket, &addresses[i]);
        }
    }
    buffer_close(&found.barriers);
    return errno_value;
}

static void update_kernel(struct barriers *barriers, bool has_rules, bool renews)
{
    struct mnl_socket *socket = NULL;
    struct error error = ERROR_INIT;
    int errno_value;

    if (barriers->failure == UNSUPPORTED || (!barriers->has_strays && !renews)) {
        return;
    }
    errno_value = review(&socket, barriers);
    barriers->has_strays = errno_value != 0;
    if (renews && has_rules && !barriers->needs_plain_marks) {
        HASH_TABLE_FOR_EACH(const struct barrier, i, &barriers->wanted, entry) {
            if (errno_value == 0 && i->is_chosen) {
                errno_value = put(&socket, &i->address);
            }
        }
    }
    rtnetlink_close(socket);
    if (errno_value != 0 && errno_value != barriers->failure) {
        error_errno(&error, ERROR_IO, errno_value, "Can't change the policies of XFRM");
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "A flush of nftables resets the clients of a VIP that is a local address",
                  LOG_TEXT("error", error.message));
    }
    barriers->failure = errno_value;
}

/* IS_LOCAL alone would miss a backend behind BGP, which has the listen address only as a route. */
bool barriers_are_needed(const struct service *service, const struct node_facts *node)
{
    return service->has_other_ports ||
           (service->is_direct && (node->has_own_target || node->is_local));
}

/* Updates whether CHANGE's address needs a barrier. The barrier stays when this node is removed
 * from the targets, because the listen address may still be on its loopback interface. */
static void take_change(struct barriers *barriers, const struct load_change *change)
{
    const struct plan *plan = change->refusal == NULL ? change->new_plan : NULL;
    bool may_be_local =
        plan != NULL && (plan->service->is_direct || plan->service->has_other_ports);
    struct barrier *barrier = find(barriers, &change->address);

    /* Only the first such service starts the search for old barriers, as that loads XFRM. */
    if (may_be_local && !barriers->has_seen_local) {
        barriers->has_seen_local = barriers->has_strays = true;
    }
    if (!may_be_local || !change->is_held) {
        if (barrier != NULL) {
            forget(barriers, barrier);
        }
    } else if (barriers_are_needed(plan->service, &plan->node) && barrier == NULL) {
        barrier = xcalloc(1, sizeof *barrier);
        barrier->address = change->address;
        hash_table_add(&barriers->wanted, &barrier->entry, &barrier->address,
                       sizeof barrier->address);
    }
}

/* Selects wanted addresses to get a barrier, up to BARRIERS_MAX. True: it has selected more. */
static bool choose(struct barriers *barriers)
{
    size_t n_before = barriers->n_chosen;

    HASH_TABLE_FOR_EACH(struct barrier, barrier, &barriers->wanted, entry) {
        if (barriers->n_chosen >= BARRIERS_MAX) {
            break;
        }
        barriers->n_chosen += !barrier->is_chosen;
        barrier->is_chosen = true;
    }
    return barriers->n_chosen > n_before;
}

static bool is_any_bypassed(const struct barriers *barriers, const struct entrances *entrances)
{
    bool has_family[2] = {false, false};

    HASH_TABLE_FOR_EACH(const struct barrier, i, &barriers->wanted, entry) {
        has_family[i->address.family == 6] = true;
    }
    return (has_family[0] && skips_policies(4, entrances)) ||
           (has_family[1] && skips_policies(6, entrances));
}

void barriers_follow(struct barriers *barriers, const struct load_change *changes, size_t n_changes,
                     const struct entrances *entrances, bool has_rules, bool renews)
{
    for (size_t i = 0; i < n_changes; i++) {
        take_change(barriers, &changes[i]);
    }
    renews |= choose(barriers);
    if (renews) {
        barriers->are_bypassed = is_any_bypassed(barriers, entrances);
    }
    update_kernel(barriers, has_rules, renews && barriers->n_chosen > 0);
}

void barriers_prepare(struct barriers *barriers)
{
    /* Set the flag only while no barrier exists. It removes the rules that set BARRIERS_MARK, so a
     * barrier would drop all packets. Otherwise review() sets it, and removes the barriers too. */
    if (barriers->n_chosen == 0 && answers_inherit_marks()) {
        barriers->needs_plain_marks = true;
    }
}

bool barriers_need_plain_marks(const struct barriers *barriers)
{
    return barriers->needs_plain_marks;
}

enum barriers_gap barriers_get_gap(const struct barriers *barriers)
{
    if (barriers->n_chosen == 0) {
        return BARRIERS_COMPLETE;
    }
    if (barriers->failure != 0) {
        return BARRIERS_REFUSED;
    }
    if (barriers->needs_plain_marks) {
        return BARRIERS_UNMARKED;
    }
    if (barriers->are_bypassed) {
        return BARRIERS_BYPASSED;
    }
    return barriers->wanted.n_entries > barriers->n_chosen ? BARRIERS_TOO_MANY : BARRIERS_COMPLETE;
}

void barriers_close(struct barriers *barriers)
{
    HASH_TABLE_FOR_EACH_SAFE(struct barrier, i, &barriers->wanted, entry) {
        forget(barriers, i);
    }
    hash_table_close(&barriers->wanted);
    update_kernel(barriers, false, false);
}

int barriers_clean_up(struct error *error)
{
    struct mnl_socket *socket = NULL;
    int errno_value = review(&socket, &(struct barriers){0});

    rtnetlink_close(socket);
    return errno_value == 0 || errno_value == UNSUPPORTED
               ? ERROR_NONE
               : error_errno(error, ERROR_IO, errno_value, "Can't remove the policies of XFRM");
}

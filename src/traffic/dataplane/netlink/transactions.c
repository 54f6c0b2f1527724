#include "traffic/dataplane/netlink/transactions.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "traffic/dataplane/netlink/nfnetlink.h"
#include "traffic/dataplane/netlink/table_names.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <pthread.h>
#include <stdalign.h>
#include <stdatomic.h>
#include <stdlib.h>

/* Room for the events of a firewall's reload. An overflow causes a needless rebuild. */
#define EVENT_BUFFER_SIZE (4 << 20)

struct transactions {
    struct mnl_socket *events;
    pthread_mutex_t mutex;  /* Locked during a transaction. */
    struct mnl_socket *ask; /* The socket that asks for the ruleset's generation. */
    uint32_t generation;    /* The ruleset's generation before the current transaction. */
    atomic_bool is_uncertain;
    uint64_t event_us;
};

static int set_membership(struct transactions *transactions, int option, struct error *error)
{
    int group = NFNLGRP_NFTABLES;

    if (mnl_socket_setsockopt(transactions->events, option, &group, sizeof(group)) != 0) {
        return error_errno(error, ERROR_IO, errno, "Can't follow the changes of nftables");
    }
    return ERROR_NONE;
}

int transactions_open(struct transactions **ret_transactions, struct error *error)
{
    struct transactions *transactions = xcalloc(1, sizeof(*transactions));
    int size = EVENT_BUFFER_SIZE;

    pthread_mutex_init(&transactions->mutex, NULL);
    if (nfnetlink_open(&transactions->ask, error) != ERROR_NONE ||
        nfnetlink_open(&transactions->events, error) != ERROR_NONE ||
        nfnetlink_get_generation(transactions->ask, &transactions->generation, error) !=
            ERROR_NONE ||
        set_membership(transactions, NETLINK_ADD_MEMBERSHIP, error) != ERROR_NONE) {
        transactions_close(transactions);
        return (int)error->code;
    }
    /* A user namespace forbids SO_RCVBUFFORCE, but the default buffer works, too. */
    (void)setsockopt(transactions_get_event_fd(transactions), SOL_SOCKET, SO_RCVBUFFORCE, &size,
                     sizeof(size));
    *ret_transactions = transactions;
    return ERROR_NONE;
}

void transactions_close(struct transactions *transactions)
{
    if (transactions != NULL) {
        nfnetlink_close(transactions->ask);
        nfnetlink_close(transactions->events);
        pthread_mutex_destroy(&transactions->mutex);
        free(transactions);
    }
}

/* Stops listening to nftables events, which cost the kernel a page for each changed element. Other
 * programs' commits meanwhile show in the ruleset's generation, which each commit increments. */
int transactions_begin(struct transactions *transactions, struct error *error)
{
    int code;

    pthread_mutex_lock(&transactions->mutex);
    code = nfnetlink_get_generation(transactions->ask, &transactions->generation, error);
    code = code != ERROR_NONE ? code : set_membership(transactions, NETLINK_DROP_MEMBERSHIP, error);
    if (code != ERROR_NONE) {
        pthread_mutex_unlock(&transactions->mutex);
    }
    return code;
}

int transactions_end(struct transactions *transactions, int code)
{
    struct error error = ERROR_INIT;
    uint32_t generation = 0;

    if (set_membership(transactions, NETLINK_ADD_MEMBERSHIP, &error) != ERROR_NONE ||
        nfnetlink_get_generation(transactions->ask, &generation, &error) != ERROR_NONE ||
        generation - transactions->generation > (code == ERROR_NONE ? 1U : 0U)) {
        transactions->is_uncertain = true;
    }
    pthread_mutex_unlock(&transactions->mutex);
    return code;
}

void transactions_note_rebuild(struct transactions *transactions)
{
    transactions->is_uncertain = false;
}

bool transactions_are_uncertain(const struct transactions *transactions)
{
    return transactions->is_uncertain;
}

int transactions_get_event_fd(const struct transactions *transactions)
{
    return mnl_socket_get_fd(transactions->events);
}

/* True: the event is about one of lbstate's tables. An object's first attribute names its table. */
static bool is_about_table(const struct nlmsghdr *message)
{
    return NFNL_MSG_TYPE(message->nlmsg_type) != NFT_MSG_NEWGEN &&
           (nfnetlink_get_family(message) == NFPROTO_INET ||
            nfnetlink_get_family(message) == NFPROTO_ARP ||
            nfnetlink_get_family(message) == NFPROTO_NETDEV) &&
           nfnetlink_is_text(nfnetlink_find(message, NFTA_TABLE_NAME), RULESET_TABLE);
}

enum foreign_change transactions_read_events(struct transactions *transactions)
{
    alignas(struct nlmsghdr) char buffer[16384];
    enum foreign_change change = FOREIGN_CHANGE_NONE;

    for (;;) {
        int size = (int)recv(transactions_get_event_fd(transactions), buffer, sizeof(buffer),
                             MSG_DONTWAIT);

        if (size < 0 && errno != ENOBUFS) {
            return change;
        }
        transactions->event_us = clock_monotonic_us();
        if (size < 0 && change == FOREIGN_CHANGE_NONE) {
            change = FOREIGN_CHANGE_UNKNOWN;
        }
        for (const struct nlmsghdr *message = (const void *)buffer;
             change != FOREIGN_CHANGE_SEEN && mnl_nlmsg_ok(message, size);
             message = mnl_nlmsg_next(message, &size)) {
            change = is_about_table(message) ? FOREIGN_CHANGE_SEEN : change;
        }
    }
}

uint64_t transactions_get_event_us(const struct transactions *transactions)
{
    return transactions->event_us;
}

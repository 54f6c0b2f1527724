/* Dumps of a set in the kernel, while it changes. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/forwarding_fixture.h"
#include "traffic/dataplane/netlink/nfnetlink.h"

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>
#include <stdio.h>

#define GROWTH_MAX 20

struct reader {
    bool grows; /* Each message adds elements. */
    bool is_content_with_one;
    bool is_enough;
    unsigned n_messages;
    unsigned n_elements;
};

static void make_set(unsigned n)
{
    char command[256];

    snprintf(command, sizeof command,
             "nft 'flush ruleset; table inet t { set s { type mark; flags dynamic; }; }' &&"
             " nft add element inet t s \"{ $(seq -s, %u) }\"",
             n);
    assert_true(lan_run(NODE, command));
}

static void on_message(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *list = nfnetlink_find(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    const struct nlattr *item = NULL;
    struct reader *reader = data;
    char command[64];

    while ((item = nfnetlink_next(list, item)) != NULL) {
        reader->n_elements++;
    }
    reader->is_enough = reader->is_content_with_one;
    if (++reader->n_messages < GROWTH_MAX && reader->grows) {
        snprintf(command, sizeof command, "nft add element inet t s '{ %u, %u }'",
                 100000 + reader->n_messages, 200000 + reader->n_messages);
        assert_true(lan_run(NODE, command));
    }
}

static struct reader dump(struct mnl_socket **socket, struct reader reader)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETSETELEM, NFPROTO_INET, NLM_F_DUMP);
    struct error error;

    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_TABLE, "t");
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_SET, "s");
    assert_int_equal(
        nfnetlink_dump_set(socket, request, on_message, &reader, &reader.is_enough, &error),
        ERROR_NONE);
    return reader;
}

static int open_socket(void **state)
{
    static struct mnl_socket *socket;
    struct error error;

    *state = (void *)&socket;
    return nfnetlink_open(&socket, &error);
}

static int close_socket(void **state)
{
    nfnetlink_close(*(struct mnl_socket **)*state);
    return 0;
}

static void a_dump_can_end_early_or_have_all(void **state)
{
    make_set(3000);
    assert_in_range(dump(*state, (struct reader){.is_content_with_one = true}).n_elements, 1, 2999);
    assert_true(dump(*state, (struct reader){0}).n_elements >= 3000);
}

static void a_dump_ends_while_its_set_grows(void **state)
{
    struct reader reader;

    make_set(10);
    reader = dump(*state, (struct reader){.grows = true});
    assert_true(reader.n_elements >= 10);
    assert_int_equal(reader.n_messages, 2);

    make_set(2);
    assert_int_equal(dump(*state, (struct reader){0}).n_elements, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dump_can_end_early_or_have_all),
        cmocka_unit_test(a_dump_ends_while_its_set_grows),
    };

    if (!lan_start()) {
        return 77;
    }
    return cmocka_run_group_tests_name("nfnetlink", tests, open_socket, close_socket);
}

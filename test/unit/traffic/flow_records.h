/* flow_records.h - numbered flows for the tests of flows/ and copies/. */
#ifndef LBSTATE_TEST_UNIT_TRAFFIC_FLOW_RECORDS_H
#define LBSTATE_TEST_UNIT_TRAFFIC_FLOW_RECORDS_H

#include "traffic/dataplane/flows/flow_table.h"

#include <linux/netfilter/nf_conntrack_tcp.h>
#include <netinet/in.h>
#include <string.h>

/* Returns an established TCP flow over IPv4. NUMBER is its client's address. */
static inline struct flow_record make_record(uint32_t number)
{
    struct flow_record record = {.key = {.family = 4,
                                         .protocol = IPPROTO_TCP,
                                         .client_port = 40000,
                                         .port = 80,
                                         .address = {192, 0, 2, 129}},
                                 .target_port = 8080,
                                 .source_port = 50000,
                                 .target = {192, 0, 2, 4},
                                 .source = {192, 0, 2, 129},
                                 .tcp_state = TCP_CONNTRACK_ESTABLISHED,
                                 .is_answered = true,
                                 .is_assured = true};
    const uint32_t client = htonl(number);

    memcpy(record.key.client, &client, sizeof client);
    return record;
}

static inline uint32_t get_number(const uint8_t client[4])
{
    uint32_t number;

    memcpy(&number, client, sizeof number);
    return ntohl(number);
}

#endif

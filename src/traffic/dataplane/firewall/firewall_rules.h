/* firewall_rules.h - the common form in which firewall.h keeps nftables and iptables rules. Each
 * test compares some bytes of a struct packet_image. The structs are compared as bytes. */
#ifndef LBSTATE_TRAFFIC_FIREWALL_RULES_H
#define LBSTATE_TRAFFIC_FIREWALL_RULES_H

#include "traffic/dataplane/firewall/firewall.h"

/* A jump to a chain beyond this limit counts as ACTION_UNKNOWN. */
#define FIREWALL_CHAINS_MAX 2048

/* The hook priority at which conntrack looks up a packet's flow. */
#define FIREWALL_TRACKING_PRIORITY (-200)

#define FIREWALL_NAME_SIZE  256
#define FIREWALL_VALUE_SIZE 16

/* All that rules can test about a packet, in the byte order of nftables' registers. */
struct packet_image {
    uint8_t opaque[FIREWALL_VALUE_SIZE]; /* Never known. Stands for all fields not listed below. */
    uint8_t client[FIREWALL_VALUE_SIZE]; /* Never known, and differs between clients. */
    uint8_t network[40];
    uint8_t transport[20];
    char in_name[IF_NAMESIZE];
    char out_name[IF_NAMESIZE];
    uint32_t in_index;
    uint32_t out_index;
    uint32_t route_type; /* The destination's type: RTN_UNICAST or RTN_LOCAL. */
    uint32_t state;
    uint32_t xt_state; /* The conntrack state as iptables sees it, with bits for SNAT and DNAT. */
    uint32_t status;
    uint8_t original_address[16];
    uint16_t original_port;
    uint16_t ether_type;
    uint8_t family;
    uint8_t protocol;
    uint8_t direction;
};

#define IMAGE_AT(member) offsetof(struct packet_image, member)

/* Offsets within the members NETWORK and TRANSPORT of struct packet_image. */
enum {
    IPV4_PROTOCOL_AT = 9,
    IPV4_SOURCE_AT = 12,
    IPV4_DESTINATION_AT = 16,
    IPV6_PROTOCOL_AT = 6,
    IPV6_SOURCE_AT = 8,
    IPV6_DESTINATION_AT = 24,
    SOURCE_PORT_AT = 0,
    DESTINATION_PORT_AT = 2,
    TCP_FLAGS_AT = 13,
};

struct firewall_range {
    uint8_t low[FIREWALL_VALUE_SIZE];
    uint8_t high[FIREWALL_VALUE_SIZE];
};

/* One match of a rule: true if the masked bytes at OFFSET are in one of the test's ranges. */
struct firewall_test {
    uint32_t first_range;
    uint32_t n_ranges;
    uint8_t offset;
    uint8_t size;
    bool is_inverted;
    bool is_opaque; /* The test can't be evaluated. OFFSET still tells which bytes it looks at. */
    uint8_t mask[FIREWALL_VALUE_SIZE];
};

enum firewall_action {
    ACTION_NONE,
    ACTION_ACCEPT,
    ACTION_DROP,
    ACTION_RETURN,
    ACTION_JUMP,
    ACTION_GOTO,
    ACTION_MARK,      /* Sets a mark, which a later rule may test. */
    ACTION_UNTRACK,   /* notrack: the packet goes on, but can't be translated. */
    ACTION_TRANSLATE, /* Gives the packet another destination. */
    ACTION_UNKNOWN,   /* May accept, drop or go on. */
};

struct firewall_rule {
    uint32_t first_test;
    uint32_t n_tests;
    enum firewall_action action;
    uint32_t chain;                  /* The chain to which a jump or goto leads. */
    struct probe_target destination; /* The target of iptables' DNAT. Its port is 0 if unknown. */
};

struct firewall_chain {
    uint32_t first_rule;
    uint32_t n_rules;
    uint32_t hook; /* An NF_INET_ hook. Only base chains set HOOK, PRIORITY, DEVICE and DROPS. */
    int32_t priority;
    char device[IF_NAMESIZE]; /* For ingress. A chain with several devices has an entry for each. */
    bool drops;
    bool is_base;
    bool is_nat;              /* A base chain of the type nat that may precede lbstate's. */
    bool has_published_ports; /* True for the chain DOCKER, which has the published ports' DNAT. */
    bool is_legacy;
    uint8_t family; /* An NFPROTO_ constant. */
    char table[FIREWALL_NAME_SIZE];
    char name[FIREWALL_NAME_SIZE];
};

#define firewall_count(firewall, array, type) ((firewall)->array.size / sizeof(struct type))
#define firewall_at(firewall, array, type, i) ((struct type *)(void *)(firewall)->array.data + (i))

struct firewall_test firewall_make_test(size_t offset, size_t size);

/* Adds a range to TEST. All ranges of one test must be added consecutively. */
void firewall_add_range(struct firewall *firewall, struct firewall_test *test, const void *low,
                        const void *high);

/* These three add a test to the rule being built. MASK may be NULL. */
void firewall_add_test(struct firewall *firewall, const struct firewall_test *test);
void firewall_add_equality(struct firewall *firewall, size_t offset, size_t size, const void *value,
                           const void *mask, bool is_inverted);
void firewall_add_opaque(struct firewall *firewall, size_t offset, bool is_inverted);

/* Adds the rule being built to CHAIN, or discards it for ACTION_NONE. All rules of one chain must
 * be added consecutively. */
void firewall_end_rule(struct firewall *firewall, size_t chain, enum firewall_action action,
                       size_t next_chain);

/* In firewall_xt.c: parsers for the extensions that iptables-nft and iptables-legacy share. */
void firewall_add_xt_match(struct firewall *firewall, const char *name, unsigned revision,
                           const void *info, size_t size);
enum firewall_action firewall_get_xt_action(const char *name, const void *info, size_t size);
struct probe_target firewall_get_xt_destination(uint8_t family, const void *info, size_t size);

/* In firewall_legacy.c: parts of firewall_read() and firewall_may_differ(). */
MUST_CHECK int firewall_read_legacy(struct firewall *firewall, bool insists, struct error *error);
bool firewall_finds_legacy(bool insists);

#endif

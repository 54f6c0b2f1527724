/* finding.h - a finding is a code with fields. finding_table.h has the codes of lbtrafficd and of the
 * status. Pure functions. */
#ifndef LBSTATE_RULES_FINDING_H
#define LBSTATE_RULES_FINDING_H

#include "entity/traffic_body.h"
#include "rules/ip.h"

/* Bytes of a cause or a remedy in a lease. A longer text is cut. */
#define FINDING_TEXT_MAX 400

/* A lease has at most one finding of each topic for an address. */
enum finding_topic {
    FINDING_LINK,
    FINDING_ROUTER,
    FINDING_CONFLICT,
    FINDING_PASSAGE,
    FINDING_REPLIES,
    FINDING_TRANSFERS,
    FINDING_DIVERSION,
    FINDING_MOVE,
    FINDING_BACKENDS,
    FINDING_PORT,
    FINDING_TRANSLATION,
    FINDING_SOURCE_POOL,
    FINDING_RECORD,
    FINDING_OFFER,
    FINDING_CONNECTIONS,
    FINDING_CAPACITY,
    FINDING_TRANSIT,
    FINDING_SELF_TEST,
    FINDING_NOTIFY,
    FINDING_METRICS,

    /* Only lbstated has the following ones. */
    FINDING_HOLDER,
    FINDING_EVACUATION,
    FINDING_START,
    FINDING_MEMBER,
    FINDING_CLUSTER,
    FINDING_COPY,
    FINDING_DATABASE,
    FINDING_CERTIFICATE,
};

#define FINDING_TOPICS     FINDING_HOLDER /* The number of those that lbtrafficd has. */
#define FINDING_ALL_TOPICS (FINDING_CERTIFICATE + 1)

/* The severities of a lease, and that of a problem whose effect lbstated can't tell. */
enum code_severity {
    SEVERITY_WARNING = FINDING_WARNING,
    SEVERITY_ERROR = FINDING_UNSERVED,
    SEVERITY_UNFIT = FINDING_UNFIT,
    SEVERITY_UNKNOWN,
};

/* What the status must know of a code in a lease, beside its severity. */
enum finding_trait {
    /* The fault would hit the clients at any node, so an unseen stand-in doesn't excuse it. */
    TRAIT_AT_EVERY_NODE = 1 << 0,
    /* Clients fail even if the node with the finding isn't their holder. */
    TRAIT_ALSO_ON_STANDBY = 1 << 1,
    /* The node hears nobody on a link of its addresses, and so no stand-in. */
    TRAIT_OFF_LINK = 1 << 2,
    /* The node doesn't offer the address behind BGP. */
    TRAIT_ENDS_OFFER = 1 << 3,
    /* A port has no usable backend. */
    TRAIT_CLOSES_PORT = 1 << 4,
    /* Beside such a port, it only tells the leader whether a move would help. */
    TRAIT_FOLLOWS_CLOSED_PORT = 1 << 5,
    /* Clients may be kept from a backend or a node. The history shows it also as a warning. */
    TRAIT_DIVERTS = 1 << 6,
};

enum finding_code {
    CODE_NONE, /* Nothing is wrong. It has no row. */
#define ROW(id, ...) CODE_##id,
#include "rules/traffic/finding_table.h"
#undef ROW
    N_CODES
};

struct finding_type {
    const char *name;
    enum finding_topic topic;
    /* The highest one. A caller may lower it, and so does the status for a node without clients. */
    enum code_severity severity;
    unsigned traits;  /* Of enum finding_trait. */
    const char *page; /* Below doc/, maybe with the anchor of a heading. */
    /* What is wrong, and what the operator can do. Each is a sentence without its period, in which
     * {NAME} stands for the field NAME. */
    const char *cause;
    const char *remedy;
};

/* The fields of all codes, each with its kind: a text, an IP address or a number. */
#define FINDING_EACH_FIELD(TEXT, IP, NUMBER)                                                       \
    TEXT(member)                                                                                   \
    TEXT(stand_in)                                                                                 \
    TEXT(voter)                                                                                    \
    TEXT(address)                                                                                  \
    IP(router)                                                                                     \
    IP(client)                                                                                     \
    IP(gateway)                                                                                    \
    IP(source)                                                                                     \
    IP(backend)                                                                                    \
    TEXT(port) /* In words, as "TCP ports 80-81" or "the default target". */                       \
    TEXT(protocol)                                                                                 \
    NUMBER(port_number)                                                                            \
    NUMBER(family)                                                                                 \
    TEXT(interface)                                                                                \
    TEXT(other_interface)                                                                          \
    TEXT(bond)                                                                                     \
    TEXT(mac)                                                                                      \
    TEXT(chain)                                                                                    \
    TEXT(packets)                                                                                  \
    TEXT(certainty)                                                                                \
    TEXT(setting)                                                                                  \
    TEXT(file)                                                                                     \
    TEXT(check)                                                                                    \
    TEXT(command)                                                                                  \
    NUMBER(count)                                                                                  \
    NUMBER(total)                                                                                  \
    NUMBER(rate)                                                                                   \
    NUMBER(limit)                                                                                  \
    TEXT(size)                                                                                     \
    TEXT(size_limit)                                                                               \
    TEXT(reason)                                                                                   \
    TEXT(effect)                                                                                   \
    TEXT(advice)                                                                                   \
    TEXT(condition) /* These three are "", or begin with their punctuation. */                     \
    TEXT(details)                                                                                  \
    TEXT(further_advice)

/* All pointers are borrowed. A code ignores the fields that its texts don't name. */
struct finding_fields {
#define TEXT_MEMBER(name)   const char *name;
#define IP_MEMBER(name)     const struct ip *name;
#define NUMBER_MEMBER(name) int64_t name;
    FINDING_EACH_FIELD(TEXT_MEMBER, IP_MEMBER, NUMBER_MEMBER)
#undef TEXT_MEMBER
#undef IP_MEMBER
#undef NUMBER_MEMBER
};

/* An argument, as in FIELDS(.backend = &target, .port_number = 80). */
#define FIELDS(...) (&(const struct finding_fields){__VA_ARGS__})

/* A finding of lbtrafficd in words. */
struct finding_text {
    enum finding_code code;
    enum finding_severity severity; /* The owner may lower it. */
    char cause[FINDING_TEXT_MAX + 1];
    char remedy[FINDING_TEXT_MAX + 1];
    struct ip backend; /* That of its fields. The family 0: none. */
};

/* CODE must not be CODE_NONE. */
const struct finding_type *finding_type_of(enum finding_code code);

/* CODE_NONE: this release has no code with that NAME. */
enum finding_code finding_code_parse(const char *name);

const char *finding_topic_name(enum finding_topic topic);

/* Writes PATTERN, a cause or a remedy, with the values of FIELDS, which may be NULL. A field that is
 * missing keeps its braces, because a flaw in a message must not end a daemon. The result is cut between
 * characters to fit SIZE, which isn't 0. Returns the length that it would have had. */
size_t finding_fill(const char *pattern, const struct finding_fields *fields, char *out,
                    size_t size);

/* CODE must be one that a lease can carry. FIELDS may be NULL. */
void finding_describe(enum finding_code code, const struct finding_fields *fields,
                      struct finding_text *ret_text);

#endif

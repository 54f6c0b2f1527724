/* args.h - the command line: verbs, their options, and key=value pairs. */
#ifndef LBSTATE_CTL_ARGS_H
#define LBSTATE_CTL_ARGS_H

#include "ctl/verbs.h"
#include "lbstate/lbstate.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#define ARGS_DEPTH_MAX       5    /* lbctl, network, forward, port, add. */
#define ARGS_PAIRS_MAX       1000 /* The limit for words, and for each repeated option. */
#define ARGS_TIMEOUT_S_MAX   86400
#define ARGS_TTL_S_MAX       86400
#define ARGS_TTL_S_DEFAULT   10
#define ARGS_DRAIN_S_MAX     3600
#define ARGS_DRAIN_S_DEFAULT 30
#define ARGS_CONNECTIONS_MAX LBSTATE_CONNECTIONS_MAX

#define ARGS_HINT_OF_COMMAND "A command needs `--` before it"

enum format {
    FORMAT_DEFAULT, /* A table for lists, YAML for records. */
    FORMAT_TABLE,
    FORMAT_JSON,
    FORMAT_YAML,
    FORMAT_CSV,
    FORMAT_COMPACT,
    FORMAT_MARKDOWN
};

enum headers {
    HEADERS_DEFAULT, /* All tables but CSV have headers. */
    HEADERS_ON,
    HEADERS_OFF
};

/* The values of an option that may be repeated, in their order. */
struct repeated {
    const char *values[ARGS_PAIRS_MAX];
    uint16_t runs[ARGS_PAIRS_MAX]; /* The run of each value, from 0. */
    size_t n_values;
};

struct arguments {
    const struct verb *verbs[ARGS_DEPTH_MAX]; /* From lbctl itself to the verb that runs. */
    size_t n_verbs;
    const struct verb *verb;        /* The last of VERBS. */
    const char *values[OPTION_MAX]; /* As given. "" for a flag; NULL: not given. */
    enum format format;
    enum headers headers;
    bool raw;              /* --format csv,raw. */
    bool has_word_after_f; /* -f is --force, but that word may be meant as a format. */
    struct repeated configs;
    struct repeated ports;
    struct repeated backends;
    size_t n_runs; /* A run is values of one of these three, without another of them in between. */
    struct repeated vips;
    struct repeated accepted;
    struct repeated hosts;
    struct repeated variables;
    struct repeated check_ports;
    struct repeated preferred;
    unsigned timeout_ms;  /* 0: not given. */
    unsigned connections; /* 0: not given. */
    char **words;         /* All other words; borrowed from argv. */
    size_t n_words;
    char **command; /* What follows `--`, if the verb takes a command; borrowed from argv. */
    size_t n_command_words;
};

/* Parses ARGV by the verbs below ROOT. The order of ARGV changes, and it must outlive the result.
 * With --help, or if a verb is missing, the rest isn't checked. All errors are LBSTATE_INVALID. */
int arguments_parse(const struct verb *root, int argc, char **argv, struct arguments *ret_arguments,
                    struct lbstate_error *error);

/* True: the verb takes NETWORK LISTEN_ADDRESS, but the first word is an IP address, and one more
 * word would fit. Then the words may be one too few until address_alone_complete(). */
bool arguments_may_lack_network(const struct arguments *arguments);

/* Returns the word at index I; NULL if there are fewer. */
const char *arguments_word(const struct arguments *arguments, size_t i);

/* Returns the monotonic time at which --timeout ends if it begins now. */
uint64_t arguments_deadline_us(const struct arguments *arguments);

/* Parses TEXT as a number from 1 to MAX. NAME is the word for it in the message. */
int arguments_number(const char *name, const char *text, unsigned max, unsigned *ret_number,
                     struct lbstate_error *error);

/* Parses the value of --kind, to a bit for each enum lbstate_kind. */
int arguments_kinds(const char *text, unsigned *ret_kinds, struct lbstate_error *error);

/* Sets the key=value pairs of --config, and those from the word FIRST on, in the JSON object
 * CONFIG; `key=` removes the key. With TWO_WORDS a single pair may also be two words, "key" and
 * "value". */
int arguments_apply_pairs(const struct arguments *arguments, size_t first, bool two_words,
                          json_t *config, struct lbstate_error *error);

#endif

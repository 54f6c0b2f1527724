#include "ctl/args.h"

#include "base/clock.h"
#include "base/guess.h"
#include "base/utf8.h"
#include "base/xalloc.h"
#include "client/kind.h"
#include "entity/kinds.mapper.h"
#include "lbstate/watch.h"
#include "ctl/io/duration.h"
#include "ctl/io/xjson.h"
#include "rules/ip.h"
#include "rules/text.h"

#include <getopt.h>
#include <stdlib.h>
#include <string.h>

/* -- The commands of HAProxy, keepalived, kubectl and etcdctl -------------- */

/* The first row that matches is used. Both lists have blanks between their words. */
static const struct {
    const char *parents;
    const char *words;
    const char *hint;
} rows[] = {
    {"lbctl", "rollback undo rollout",
     "To take a change back, find its revision with `lbctl history`, and run `lbctl revert "
     "REVISION`"},
    {"lbctl load-balancer cluster", "drain cordon maint maintenance disable evacuate failover",
     "To drain a backend, run `lbctl host drain ADDRESS`, or for one load balancer `lbctl lb "
     "backend drain`. To drain a node, run `lbctl cluster evacuate NAME`"},
    {"lbctl load-balancer cluster", "undrain uncordon unevacuate ready resume enable",
     "To put a backend back, run `lbctl host enable ADDRESS`, or for one load balancer `lbctl lb "
     "backend enable`. To put a node back, run `lbctl cluster restore NAME`"},
    {"backend host", "uncordon ready resume restore up",
     "To send connections again, run `lbctl lb backend enable` or `lbctl host enable`"},
    {"backend host", "cordon maint maintenance evacuate down",
     "The command drain lets open connections finish, and disable ends them. For a node, run "
     "`lbctl cluster evacuate NAME`"},
    {"lbctl load-balancer cluster config", "backup snapshot save dump restore export",
     "To save all records, run `lbctl export FILE`; to restore them, `lbctl import FILE`. For a "
     "backup server, see `lbctl lb backend backup --help`"},
    {"lbctl cluster", "node nodes member members peers",
     "To list the nodes, run `lbctl cluster list`. To take one out, run `lbctl cluster evacuate "
     "NAME`, and later `lbctl cluster restore NAME`"},
    {"lbctl cluster", "move-leader", "To move the leadership, run `lbctl cluster transfer NAME`"},
    {"lbctl load-balancer backend host",
     "top stat stats statistics metrics connections sessions info status health",
     "For the health and the connections of all backends, run `lbctl host list`; for one load "
     "balancer, `lbctl lb info NETWORK LISTEN_ADDRESS`; for problems, `lbctl status`"},
    {"lbctl cluster", "endpoint alarm cluster-info health status",
     "For problems, run `lbctl status`; for the nodes, `lbctl cluster list`"},
    {"lbctl load-balancer",
     "backend backends server servers real_server endpoints pool weight scale",
     "For the servers behind a load balancer, see `lbctl lb backend --help`"},
    {"lbctl load-balancer", "port ports bind listen listener",
     "For the listen ports, see `lbctl lb port --help`"},
    {"lbctl load-balancer", "healthcheck healthchecks check checks",
     "Health checks are config keys: see `lbctl lb set --help`. To test a load balancer now, run "
     "`lbctl lb check NETWORK LISTEN_ADDRESS`"},
    {"lbctl", "service services svc frontend virtual_server vip vrrp vrrp_instance expose",
     "For a VIP with backends, see `lbctl lb --help`; for one whose service runs on the nodes, "
     "`lbctl address --help`"},
    {"lbctl", "get list ls show describe create add put set edit patch delete del remove rm",
     "The kind of record comes first, as in `lbctl lb list` or `lbctl network create`. See `lbctl "
     "--help`"},
    {"load-balancer network forward address project cluster", "describe inspect",
     "The command show prints a record"},
    {"load-balancer backend port", "update change modify patch edit rename move",
     "Use `lbctl lb set` for config keys, `lbctl lb backend set` for a backend, and `lbctl lb port "
     "set` for a port"},
    {"backend port", "show get describe", "The command list prints them"},
    {"lbctl", "reload", "A change takes effect at once. To load a file, run `lbctl apply FILE`"},
    {"lbctl", "log logs events",
     "For past changes, run `lbctl history`; for new ones, `lbctl watch`"},
    {"lbctl", "namespace namespaces ns context",
     "See `lbctl project --help` for the records of teams, and `lbctl remote --help` for other "
     "clusters"},
    {"lbctl", "user role auth", "For clients and their rights, see `lbctl trust --help`"},
};

/* Returns what to run instead of WORD, which is no verb below the one named PARENT; NULL: unknown. */
static const char *foreign_verb_hint(const char *parent, const char *word)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (text_in_words(parent, rows[i].parents) && text_in_words(word, rows[i].words)) {
            return rows[i].hint;
        }
    }
    return NULL;
}

/* -- The command line ------------------------------------------------------ */

/* For a long option getopt_long() returns LONG_BASE plus the enum option_id. */
#define LONG_BASE 256

/* A release took these for abbreviations, before other options began with the same letters. Of equal
 * names, the first one that the verb has counts. */
static const struct {
    const char *name;
    enum option_id id;
} abbreviations[] = {{"f", OPTION_FORMAT},     {"fo", OPTION_FORMAT},  {"for", OPTION_FORMAT},
                     {"p", OPTION_PROJECT},    {"pr", OPTION_PROJECT}, {"pro", OPTION_PROJECT},
                     {"r", OPTION_REMOTE},     {"re", OPTION_REQUEST}, {"re", OPTION_REMOTE},
                     {"s", OPTION_SOCKET},     {"t", OPTION_TIMEOUT},  {"w", OPTION_WAIT_READY},
                     {"wa", OPTION_WAIT_READY}};

#define N_ABBREVIATIONS (sizeof abbreviations / sizeof abbreviations[0])

/* The options of a verb in both forms that getopt_long() needs. */
struct getopt_tables {
    struct option longs[OPTION_MAX + N_ABBREVIATIONS + 1];
    char letters[2 * OPTION_MAX + 3];
    enum option_id of_letter[128];
};

static struct option long_option(const char *name, enum option_id id)
{
    return (struct option){
        .name = name,
        .has_arg = option_table[id].value != NULL ? required_argument : no_argument,
        .val = LONG_BASE + (int)id,
    };
}

static void add_option(struct getopt_tables *tables, size_t *n, size_t *size, enum option_id id)
{
    const struct option_info *info = &option_table[id];

    tables->longs[(*n)++] = long_option(info->name, id);
    if (info->letter != '\0' && strchr(tables->letters, info->letter) == NULL) {
        tables->letters[(*size)++] = info->letter;
        if (info->value != NULL) {
            tables->letters[(*size)++] = ':';
        }
        tables->of_letter[(unsigned char)info->letter] = id;
    }
}

/* The verb's own options come first, so they win a letter that is used twice, except -f with
 * F_IS_FORMAT. The options of a verb with verbs below it must come before the next verb. */
static void make_tables(const struct verb *verb, bool f_is_format, struct getopt_tables *tables)
{
    size_t n = 0;
    size_t size = 0;

    memset(tables, 0, sizeof *tables);
    if (verb->verbs != NULL) {
        tables->letters[size++] = '+';
    }
    tables->letters[size++] = ':';
    if (f_is_format) {
        add_option(tables, &n, &size, OPTION_FORMAT);
    }
    for (unsigned i = 0; i < OPTION_MAX; i++) {
        if (verb->options[i]) {
            add_option(tables, &n, &size, (enum option_id)i);
        }
    }
    for (unsigned i = 0; i < OPTION_MAX; i++) {
        if (options_everywhere[i] && !verb->options[i] && !(f_is_format && i == OPTION_FORMAT)) {
            add_option(tables, &n, &size, (enum option_id)i);
        }
    }
    for (size_t i = 0; i < N_ABBREVIATIONS; i++) {
        if (options_everywhere[abbreviations[i].id] || verb->options[abbreviations[i].id]) {
            tables->longs[n++] = long_option(abbreviations[i].name, abbreviations[i].id);
        }
    }
}

/* Appends "See `lbctl ... --help`." to the message. */
static int usage(const struct arguments *arguments, struct lbstate_error *error, const char *what,
                 const char *which)
{
    char path[128];

    verb_path(arguments->verbs, arguments->n_verbs, path, sizeof path);
    return client_fail(error, LBSTATE_INVALID, "%s%s. See `%s --help`", what, which, path);
}

/* The same as usage(), for a word that may belong to a command. */
static int unexpected(const struct arguments *arguments, struct lbstate_error *error,
                      const char *what, const char *word)
{
    char which[400];

    if (!arguments->verb->takes_command || arguments->n_command_words > 0) {
        return usage(arguments, error, what, word);
    }
    snprintf(which, sizeof which, "%.300s. " ARGS_HINT_OF_COMMAND, word);
    return usage(arguments, error, what, which);
}

/* The same as unexpected(), but with the guessed word if there is one. */
static int unknown(const struct arguments *arguments, struct lbstate_error *error, const char *what,
                   const struct guess *guess)
{
    char path[128];

    if (guess->best[0] == '\0') {
        return unexpected(arguments, error, what, guess->word);
    }
    verb_path(arguments->verbs, arguments->n_verbs, path, sizeof path);
    return client_fail(error, LBSTATE_INVALID, "%s%s. Did you mean %s? See `%s --help`", what,
                       guess->word, guess->best, path);
}

static bool takes_files(const struct verb *verb)
{
    return verb->words != NULL && strncmp(verb->words + (verb->words[0] == '['), "FILE", 4) == 0;
}

static int unknown_option(const struct arguments *arguments, const char *word,
                          struct lbstate_error *error)
{
    struct guess guess = {.word = word, .size = strcspn(word, "=")};

    if (takes_files(arguments->verb) && strncmp(word, "--file", strlen("--file")) == 0) {
        return usage(arguments, error, "A file needs no option. Unknown option: ", word);
    }
    for (unsigned i = 0; i < OPTION_MAX; i++) {
        char option[GUESS_SIZE_MAX];

        if (options_everywhere[i] || arguments->verb->options[i]) {
            snprintf(option, sizeof option, "--%s", option_table[i].name);
            guess_try(&guess, option, strlen(option));
        }
    }
    return unknown(arguments, error, "Unknown option: ", &guess);
}

static int unknown_verb(const struct arguments *arguments, const char *word,
                        struct lbstate_error *error)
{
    struct guess guess = {.word = word, .size = strlen(word)};
    const char *hint = foreign_verb_hint(arguments->verb->name, word);

    if (hint != NULL) {
        return client_fail(error, LBSTATE_INVALID, "Unknown command: %s. %s", word, hint);
    }
    for (const struct verb *verb = arguments->verb->verbs; verb->name != NULL; verb++) {
        guess_try(&guess, verb->name, strlen(verb->name));
        for (const char *p = verb->alias; p != NULL && *p != '\0'; p += *p == ',') {
            guess_try(&guess, p, strcspn(p, ","));
            p += strcspn(p, ",");
        }
    }
    /* "unevacuate" is close to "evacuate", but means the opposite. */
    if (strncmp(word, "un", 2) == 0 && strcmp(word + 2, guess.best) == 0) {
        guess.best[0] = '\0';
    }
    return unknown(arguments, error, "Unknown command: ", &guess);
}

int arguments_kinds(const char *text, unsigned *ret_kinds, struct lbstate_error *error)
{
    const char *word = text;
    unsigned kinds = 0;

    do {
        size_t size = strcspn(word, ",");
        const char *name;
        int kind = 0;

        do {
            name = lbstate_kind_name((enum lbstate_kind)++ kind);
        } while (name != NULL && (strlen(name) != size || memcmp(name, word, size) != 0));
        if (!kind_is_watched((enum lbstate_kind)kind)) {
            return client_fail(error, LBSTATE_INVALID,
                               "--kind must be " KINDS_TEXT ", or several with commas, not \"%s\"",
                               text);
        }
        kinds |= 1U << kind;
        word += size;
    } while (*word++ == ',');
    *ret_kinds = kinds;
    return LBSTATE_OK;
}

uint64_t arguments_deadline_us(const struct arguments *arguments)
{
    const unsigned ms =
        arguments->timeout_ms != 0 ? arguments->timeout_ms : LBSTATE_TIMEOUT_DEFAULT_MS;

    return clock_monotonic_us() + (uint64_t)ms * 1000;
}

int arguments_number(const char *name, const char *text, unsigned max, unsigned *ret_number,
                     struct lbstate_error *error)
{
    unsigned long number = 0;
    size_t n_digits = strspn(text, "0123456789");

    if (n_digits > 0 && n_digits < 10 && text[n_digits] == '\0') {
        number = strtoul(text, NULL, 10);
    }
    if (number < 1 || number > max) {
        return client_fail(error, LBSTATE_INVALID,
                           "%s must be a whole number from 1 to %u, not \"%s\"", name, max, text);
    }
    *ret_number = (unsigned)number;
    return LBSTATE_OK;
}

/* Moves *TEXT behind WORD if it begins with WORD. */
static bool take_word(const char **text, const char *word)
{
    bool found = strncmp(*text, word, strlen(word)) == 0;

    *text += found ? strlen(word) : 0;
    return found;
}

/* Parses what follows the name of a format. Returns false for an unknown or repeated option. */
static bool parse_format_options(struct arguments *arguments, const char *text)
{
    while (*text != '\0') {
        if (arguments->headers == HEADERS_DEFAULT && take_word(&text, ",header")) {
            arguments->headers = HEADERS_ON;
        } else if (arguments->headers == HEADERS_DEFAULT && take_word(&text, ",noheader")) {
            arguments->headers = HEADERS_OFF;
        } else if (arguments->format == FORMAT_CSV && !arguments->raw && take_word(&text, ",raw")) {
            arguments->raw = true;
        } else {
            return false;
        }
    }
    return true;
}

/* Returns the format whose name TEXT has before any comma; FORMAT_DEFAULT if there is none. */
static enum format find_format(const char *text)
{
    static const struct {
        const char *name;
        enum format format;
    } formats[] = {
        {"table", FORMAT_TABLE}, {"json", FORMAT_JSON},       {"yaml", FORMAT_YAML},
        {"csv", FORMAT_CSV},     {"compact", FORMAT_COMPACT}, {"markdown", FORMAT_MARKDOWN},
    };
    size_t size = strcspn(text, ",");

    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        if (strlen(formats[i].name) == size && memcmp(formats[i].name, text, size) == 0) {
            return formats[i].format;
        }
    }
    return FORMAT_DEFAULT;
}

/* Other programs take a file with -f. Says how this verb takes the file TEXT. */
static int refuse_file_as_format(const struct arguments *arguments, const char *text,
                                 struct lbstate_error *error)
{
    char path[128];

    verb_path(arguments->verbs, arguments->n_verbs, path, sizeof path);
    if (takes_files(arguments->verb)) {
        return client_fail(error, LBSTATE_INVALID,
                           "-f is --format, and \"%.300s\" isn't a format. A file needs no option: "
                           "`%s %.300s`",
                           text, path, text);
    }
    return client_fail(error, LBSTATE_INVALID,
                       "-f is --format, and \"%.300s\" isn't a format. The command reads a record "
                       "from standard input: `%s ... <%.300s`",
                       text, path, text);
}

/* Parses FORMAT[,OPTION...]. */
static int parse_format(struct arguments *arguments, const char *text, struct lbstate_error *error)
{
    const struct verb *verb = arguments->verb;
    const bool reads_record = strcmp(verb->name, "create") == 0 || strcmp(verb->name, "edit") == 0;

    arguments->format = find_format(text);
    if (arguments->format != FORMAT_DEFAULT &&
        parse_format_options(arguments, text + strcspn(text, ","))) {
        return LBSTATE_OK;
    }
    if (arguments->format == FORMAT_DEFAULT &&
        (((takes_files(verb) || reads_record) && strpbrk(text, "./") != NULL) ||
         (takes_files(verb) && arguments->n_words < verb->n_words_min))) {
        return refuse_file_as_format(arguments, text, error);
    }
    return client_fail(
        error, LBSTATE_INVALID,
        "--format must be table, compact, csv, markdown, json or yaml, optionally "
        "followed by \",header\" or \",noheader\" (csv also by \",raw\"), not \"%s\"",
        text);
}

static int parse_values(struct arguments *arguments, struct lbstate_error *error)
{
    unsigned timeout_s = 0;
    int rv;

    if (arguments->values[OPTION_FORMAT] != NULL) {
        rv = parse_format(arguments, arguments->values[OPTION_FORMAT], error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
    }
    if (arguments->values[OPTION_TIMEOUT] != NULL) {
        rv = arguments_number("--timeout", arguments->values[OPTION_TIMEOUT], ARGS_TIMEOUT_S_MAX,
                              &timeout_s, error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
        arguments->timeout_ms = timeout_s * 1000;
    }
    if (arguments->values[OPTION_CONNECTIONS] != NULL) {
        rv = arguments_number("--connections", arguments->values[OPTION_CONNECTIONS],
                              ARGS_CONNECTIONS_MAX, &arguments->connections, error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
    }
    return LBSTATE_OK;
}

bool arguments_may_lack_network(const struct arguments *arguments)
{
    return verb_takes_vip(arguments->verb) && arguments->n_words > 0 &&
           arguments->n_words < arguments->verb->n_words_max &&
           ip_parse(arguments->words[0], &(struct ip){0});
}

static int check_words(const struct arguments *arguments, struct lbstate_error *error)
{
    const struct verb *verb = arguments->verb;

    if (arguments->n_words + arguments_may_lack_network(arguments) < verb->n_words_min) {
        return usage(arguments, error, "Arguments are missing. Expected: ", verb->words);
    }
    if (arguments->n_words > verb->n_words_max) {
        return unexpected(arguments, error, "Too many arguments. The first unexpected one is ",
                          arguments->words[verb->n_words_max]);
    }
    return LBSTATE_OK;
}

/* NULL: only the last value of the option counts. */
static struct repeated *find_repeated(struct arguments *arguments, enum option_id id)
{
    struct repeated *const lists[OPTION_MAX] = {
        [OPTION_CONFIG] = &arguments->configs,   [OPTION_PORT] = &arguments->ports,
        [OPTION_BACKEND] = &arguments->backends, [OPTION_VIP] = &arguments->vips,
        [OPTION_ACCEPT] = &arguments->accepted,  [OPTION_HOST] = &arguments->hosts,
        [OPTION_DEFINE] = &arguments->variables, [OPTION_CHECK_PORT] = &arguments->check_ports,
        [OPTION_PREFER] = &arguments->preferred,
    };

    return lists[id];
}

/* True: a word of ARGV has the option -f before the name of a format, as in "-f json", "-fjson"
 * and "-qf json". It makes each -f the format, so that a doubt never ends in --force. */
static bool has_f_before_format(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        const char *f = argv[i][0] == '-' && argv[i][1] != '-' ? strchr(argv[i], 'f') : NULL;

        if (f != NULL &&
            find_format(f[1] == '\0' && i + 1 < argc ? argv[i + 1] : f + 1) != FORMAT_DEFAULT) {
            return true;
        }
    }
    return false;
}

/* Parses the options of the last verb, which is ARGV[0]. Afterwards optind is the index of the next
 * word. */
static int parse_options(int argc, char **argv, struct arguments *arguments,
                         struct lbstate_error *error)
{
    const struct repeated *last_repeated = NULL;
    struct getopt_tables tables;
    char letter[] = "-?";
    int c;

    make_tables(arguments->verb, arguments->verb->shares_f && has_f_before_format(argc, argv),
                &tables);
    opterr = 0;
    optind = 0; /* Resets getopt_long() of glibc. */
    while ((c = getopt_long(argc, argv, tables.letters, tables.longs, NULL)) != -1) {
        struct repeated *repeated;
        enum option_id id;

        if (c == '?' || c == ':') {
            bool is_long = optopt == 0 || optopt >= LONG_BASE;

            letter[1] = is_long ? '-' : (char)optopt;
            if (c == '?' && is_long) {
                return unknown_option(arguments, argv[optind - 1], error);
            }
            if (c == '?') {
                return unexpected(arguments, error, "Unknown option: ", letter);
            }
            return usage(arguments, error,
                         "This option needs a value: ", is_long ? argv[optind - 1] : letter);
        }
        id = c >= LONG_BASE ? (enum option_id)(c - LONG_BASE) : tables.of_letter[c];
        arguments->values[id] = optarg != NULL ? optarg : "";
        if (c == 'f' && id == OPTION_FORCE && optind < argc && argv[optind][0] != '-') {
            arguments->has_word_after_f = true;
        }
        repeated = find_repeated(arguments, id);
        if (repeated != NULL) {
            if (repeated->n_values == ARGS_PAIRS_MAX) {
                return client_fail(error, LBSTATE_INVALID, "--%s is given more than %d times",
                                   option_table[id].name, ARGS_PAIRS_MAX);
            }
            arguments->n_runs += repeated != last_repeated;
            last_repeated = repeated;
            repeated->runs[repeated->n_values] = (uint16_t)(arguments->n_runs - 1);
            repeated->values[repeated->n_values++] = optarg;
        }
    }
    return LBSTATE_OK;
}

/* Moves what follows `--` from the *ARGC words of ARGV to the command. */
static int split_command(int *argc, char **argv, struct arguments *arguments,
                         struct lbstate_error *error)
{
    for (int i = 1; i < *argc; i++) {
        if (strcmp(argv[i], "--") == 0) {
            arguments->command = argv + i + 1;
            arguments->n_command_words = (size_t)(*argc - i - 1);
            *argc = i;
            return arguments->n_command_words > 0
                       ? LBSTATE_OK
                       : usage(arguments, error, "A command is missing after ", "--");
        }
    }
    return LBSTATE_OK;
}

int arguments_parse(const struct verb *root, int argc, char **argv, struct arguments *ret_arguments,
                    struct lbstate_error *error)
{
    struct arguments arguments = {.verbs = {root}, .n_verbs = 1, .verb = root};
    const struct verb *verb;
    int rv;

    for (int i = 1; i < argc; i++) {
        if (!utf8_valid(argv[i], strlen(argv[i]))) {
            return client_fail(error, LBSTATE_INVALID, "Argument %d isn't valid UTF-8", i);
        }
    }
    for (;;) {
        rv = arguments.verb->takes_command ? split_command(&argc, argv, &arguments, error)
                                           : LBSTATE_OK;
        rv = rv != LBSTATE_OK ? rv : parse_options(argc, argv, &arguments, error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
        argc -= optind;
        argv += optind;
        if (arguments.verb->verbs == NULL || argc == 0) {
            break;
        }
        if (strcmp(argv[0], HELP_VERB) == 0) {
            arguments.values[OPTION_HELP] = "";
            continue;
        }
        verb = verb_find(arguments.verb, argv[0]);
        if (verb == NULL) {
            return unknown_verb(&arguments, argv[0], error);
        }
        arguments.verb = verb;
        arguments.verbs[arguments.n_verbs++] = verb;
    }
    arguments.words = argv;
    arguments.n_words = (size_t)argc;
    if (arguments.values[OPTION_HELP] == NULL && arguments.verb->verbs == NULL) {
        rv = parse_values(&arguments, error);
        if (rv == LBSTATE_OK) {
            rv = check_words(&arguments, error);
        }
        if (rv != LBSTATE_OK) {
            return rv;
        }
    }
    *ret_arguments = arguments;
    return LBSTATE_OK;
}

const char *arguments_word(const struct arguments *arguments, size_t i)
{
    return i < arguments->n_words ? arguments->words[i] : NULL;
}

static int apply_pair(const char *key, size_t key_size, const char *value, json_t *config,
                      struct lbstate_error *error)
{
    char *name = xalloc_check(strndup(key, key_size));
    char number[DURATION_SIZE];
    int rv = duration_convert(name, value, number, error);

    if (value[0] == '\0') {
        json_object_del(config, name); /* Fails if the key is absent, which is fine. */
    } else if (rv == LBSTATE_OK) {
        xjson_set(config, name, json_string(number[0] != '\0' ? number : value));
    }
    free(name);
    return rv;
}

static int apply_word(const char *word, json_t *config, struct lbstate_error *error)
{
    const char *equals = strchr(word, '=');

    if (equals == NULL || equals == word) {
        return client_fail(error, LBSTATE_INVALID, "\"%s\" isn't of the form key=value", word);
    }
    return apply_pair(word, (size_t)(equals - word), equals + 1, config, error);
}

int arguments_apply_pairs(const struct arguments *arguments, size_t first, bool two_words,
                          json_t *config, struct lbstate_error *error)
{
    char **words = arguments->words + first;
    size_t n_words = arguments->n_words - first;
    int rv = LBSTATE_OK;

    if (n_words > ARGS_PAIRS_MAX) {
        return client_fail(error, LBSTATE_INVALID, "More than %d key=value pairs", ARGS_PAIRS_MAX);
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < arguments->configs.n_values; i++) {
        rv = apply_word(arguments->configs.values[i], config, error);
    }
    if (two_words && n_words == 2 && words[0][0] != '\0' && strchr(words[0], '=') == NULL) {
        if (rv == LBSTATE_OK) {
            rv = apply_pair(words[0], strlen(words[0]), words[1], config, error);
        }
        return rv;
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < n_words; i++) {
        rv = apply_word(words[i], config, error);
    }
    return rv;
}

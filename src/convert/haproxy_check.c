/* The health checks of a backend. Its section says what a probe asks, and each server when. */
#include "convert/haproxy.h"

#include "base/xalloc.h"
#include "convert/argument.h"
#include "convert/verdict.h"
#include "convert/name_list.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define CHECK_OPTIONS                                                                              \
    "option httpchk, option tcp-check, option mysql-check, option pgsql-check, option "            \
    "redis-check, option smtpchk, option ssl-hello-chk, option ldap-check, option spop-check, "    \
    "option external-check"
#define HTTP_RULES "http-check connect, http-check send, http-check expect"
#define TCP_RULES  "tcp-check connect, tcp-check send, tcp-check send-binary, tcp-check expect"

#define USER_SIZE_MAX 128 /* So the size of a login fits in one byte. */

#define POSTGRESQL_PORT   5432
#define PATRONI_PORT      8008
#define CLUSTERCHECK_PORT 9200

/* The paths of Patroni's API. */
#define PRIMARY_PATHS "/primary, /master, /leader, /read-write, /standby-leader"
#define REPLICA_PATHS "/replica, /replica?*, /sync, /synchronous, /async, /async?*, /asynchronous*"

struct probe {
    struct string_map keys;
    struct directive *options_method; /* The statement that makes it ask with OPTIONS, or NULL. */
    struct directive *tls;            /* A rule that asks for TLS, or NULL. */
    const char *sni;                  /* The name that such a rule asks for, or NULL. */
    bool ignores_server; /* A rule connects without the server's `check-ssl` and `check-sni`. */
};

static void refuse_step(struct conversion *c, struct directive *rule)
{
    verdict_unsafe(c, rule, LOSS_CHECK,
                   "It is left out: a probe sends one request, and expects statuses or one fixed "
                   "text. Review the keys healthcheck.*.");
}

static void set_connection(struct conversion *c, struct probe *probe, struct directive *rule)
{
    probe->ignores_server = directive_arg_after(rule, "default") == NULL;
    for (size_t i = 0; i < rule->n_args; i++) {
        if (name_in_list(rule->args[i], "port")) {
            argument_set(c, rule, &probe->keys, "healthcheck.port", directive_arg(rule, ++i));
        } else if (name_in_list(rule->args[i], "sni")) {
            probe->sni = directive_arg(rule, ++i);
        } else if (name_in_list(rule->args[i], "ssl")) {
            probe->tls = rule;
        } else if (name_in_list(rule->args[i], "comment")) {
            i++;
        } else if (!name_in_list(rule->args[i], "default, linger")) {
            refuse_step(c, rule);
        }
    }
}

/* Returns the statuses that a regular expression such as ^2 or (2|3)[0-9][0-9] matches, or NULL. */
static const char *find_statuses(const char *pattern)
{
    if (name_in_list(pattern, "^2, ^2.., 2.., 2[0-9][0-9], ^2[0-9][0-9], ^2[0-9][0-9]$")) {
        return "200-299";
    }
    return name_in_list(pattern, "^[23], [23].., (2|3)[0-9][0-9], [23][0-9][0-9], ^[23][0-9][0-9]$")
               ? "200-399"
               : NULL;
}

static void set_expectation(struct conversion *c, struct probe *probe, struct directive *rule)
{
    struct buffer value = {0};
    const char *pattern;
    const char *match;
    const char *key;
    size_t i = 0;

    while (name_in_list(directive_arg(rule, i),
                        "comment, min-recv, error-status, tout-status, on-*")) {
        i += 2;
    }
    match = directive_arg(rule, i);
    pattern = directive_arg(rule, i + 1);
    key = name_in_list(match, "status, rstatus") ? "healthcheck.http_status" : "healthcheck.expect";
    if (name_in_list(match, "status, string") ||
        (name_in_list(match, "rstring") && argument_is_literal(pattern))) {
        argument_escape(&value, pattern);
    } else if (name_in_list(match, "rstatus") && find_statuses(pattern) != NULL) {
        buffer_append_string(&value, find_statuses(pattern));
    } else if (name_in_list(match, "!") && name_in_list(pattern, "rstatus") &&
               name_in_list(directive_arg(rule, i + 2), "^5, ^5.., ^5[0-9][0-9], ^5[0-9][0-9]$")) {
        key = "healthcheck.http_status";
        buffer_append_string(&value, "200-499");
    } else if (name_in_list(match, "binary") && !argument_escape_hex(&value, pattern)) {
        argument_refuse(c, rule, pattern, "hexadecimal digits");
    }
    if (value.size == 0 || string_map_get(&probe->keys, key) != NULL) {
        refuse_step(c, rule);
        buffer_close(&value);
    } else {
        argument_set(c, rule, &probe->keys, key, conversion_take(c, &value));
    }
}

static void set_header(struct conversion *c, struct probe *probe, struct directive *d,
                       const char *name, const char *value)
{
    if (strcasecmp(name, "Host") == 0) {
        argument_set(c, d, &probe->keys, "healthcheck.http_host", value);
    } else if (strcasecmp(name, "Connection") != 0 && strcasecmp(name, "User-Agent") != 0) {
        verdict_unsafe(
            c, d, LOSS_CHECK,
            "Of the headers, only Host is sent. Let the servers answer without the others.");
    }
}

/* Older files have headers after the version, as in "HTTP/1.1\r\nHost:\ www". */
static void set_headers_of_version(struct conversion *c, struct probe *probe,
                                   struct directive *option)
{
    const char *version = directive_arg(option, 2);
    char *rest = conversion_copy(c, version, strlen(version));

    strsep(&rest, "\r\n");
    while (rest != NULL) {
        char *value = strsep(&rest, "\r\n");
        const char *name = strsep(&value, ":");

        if (value != NULL && value[strspn(value, " ")] != '\0') {
            set_header(c, probe, option, name, value + strspn(value, " "));
        }
    }
    if (option->n_args > 3) {
        set_header(c, probe, option, "Host", option->args[3]);
    }
}

/* Translates `http-check send`, and changes *METHOD if it names one. */
static void set_request(struct conversion *c, struct probe *probe, struct directive *rule,
                        const char **method)
{
    for (size_t i = 0; i < rule->n_args; i += 2) {
        const char *value = directive_arg(rule, i + 1);

        if (name_in_list(rule->args[i], "meth")) {
            *method = value;
        } else if (name_in_list(rule->args[i], "uri")) {
            argument_set(c, rule, &probe->keys, "healthcheck.http_path", value);
        } else if (name_in_list(rule->args[i], "hdr")) {
            set_header(c, probe, rule, value, directive_arg(rule, i + 2));
            i++;
        } else if (!name_in_list(rule->args[i], "ver, comment")) {
            refuse_step(c, rule);
        }
    }
}

/* The same for `option httpchk`. */
static void set_request_of_option(struct conversion *c, struct probe *probe,
                                  struct directive *option, const char **method)
{
    const char *path = directive_arg(option, option->n_args > 1);

    *method = option->n_args > 1 ? option->args[0] : *method;
    if (path[0] == '/' || path[0] == '$') {
        argument_set(c, option, &probe->keys, "healthcheck.http_path", path);
    } else if (path[0] != '\0') {
        verdict_unsafe(c, option, LOSS_CHECK,
                       "The URI is no path, so probes ask for /. Set healthcheck.http_path.");
    }
    set_headers_of_version(c, probe, option);
}

/* Returns the section whose RULES hold for BACKEND: its own replace those of the defaults. */
static const struct directive *find_rules(const struct conversion *c,
                                          const struct directive *backend, const char *rules)
{
    const struct directive *last = directive_find(c, backend, rules);

    return last != NULL ? last->parent : backend;
}

static void set_http(struct conversion *c, struct probe *probe, struct directive *option,
                     const struct directive *backend)
{
    /* To HAProxy, the request of the option is one of the rules. */
    const struct directive *section = find_rules(c, backend, "option httpchk, " HTTP_RULES);
    const struct directive *previous = NULL;
    const char *method = "OPTIONS";
    bool has_ended = false;

    conversion_set(c, &probe->keys, "healthcheck.type", "http");
    if (option->parent == section) {
        set_request_of_option(c, probe, option, &method);
    } else if (option->n_args > 0) {
        verdict_give(c, option, CONVERT_LOST,
                     "HAProxy ignores this request for a section with rules `http-check` of its "
                     "own, and so do the probes. To use it, repeat the line there.");
    }
    FOR_DIRECTIVES(rule, section, HTTP_RULES) {
        /* A probe has the steps of the first request. */
        has_ended |= directive_is(rule, "http-check connect") && previous != NULL;
        has_ended |= directive_is(rule, "http-check send") &&
                     directive_is(previous, "http-check send, http-check expect");
        previous = verdict_carry(rule);
        if (has_ended) {
            refuse_step(c, rule);
        } else if (directive_is(rule, "http-check connect")) {
            set_connection(c, probe, rule);
        } else if (directive_is(rule, "http-check send")) {
            set_request(c, probe, rule, &method);
        } else {
            set_expectation(c, probe, rule);
        }
    }
    /* HAProxy ignores the status if it expects a text. */
    if (string_map_get(&probe->keys, "healthcheck.expect") != NULL &&
        string_map_get(&probe->keys, "healthcheck.http_status") == NULL) {
        conversion_set(c, &probe->keys, "healthcheck.http_status", "200-599");
    }
    if (name_in_list(method, "OPTIONS")) {
        probe->options_method = option;
    } else if (name_in_list(method, "HEAD")) {
        verdict_note_once(c, option, "Probes use GET instead of HEAD, so servers send the page.");
    } else if (strcasecmp(method, "GET") != 0) {
        verdict_unsafe(c, option, LOSS_CHECK, "Probes only use GET. Let the servers answer that.");
    }
}

static void add_bytes(struct conversion *c, struct directive *rule, struct buffer *request)
{
    const char *data = directive_arg(rule, 0);

    if (directive_is(rule, "tcp-check send")) {
        argument_escape(request, data);
    } else if (!argument_escape_hex(request, data)) {
        verdict_give(c, rule, CONVERT_ERROR, "Expected hexadecimal digits.");
    }
    if (strcasestr(data, "AUTH") != NULL || strcasestr(data, "PASS") != NULL ||
        strcasestr(data, "LOGIN") != NULL) {
        verdict_unsafe(c, rule, LOSS_PASSWORD,
                       "It seems to have a password, which all readers of the record will see. Use "
                       "an account that may only run the check.");
    }
}

static bool expects_redis_role(const struct directive *rule)
{
    return directive_is(rule, "tcp-check expect") &&
           name_in_list(directive_arg(rule, 0), "string, rstring") &&
           name_in_list(directive_arg(rule, 1), "role:*");
}

/* A probe has the steps up to the first expectation. But Redis takes all commands at once, and only
 * its role matters. */
static void set_dialogue(struct conversion *c, struct probe *probe, struct directive *option,
                         const struct directive *backend)
{
    const struct directive *section = find_rules(c, backend, TCP_RULES);
    const struct directive *first = directive_next(section->children, TCP_RULES);
    struct buffer request = {0};
    bool is_redis = false;
    bool has_ended = false;
    bool has_quit = false;

    FOR_DIRECTIVES(rule, section, TCP_RULES) {
        is_redis |= expects_redis_role(rule);
    }
    FOR_DIRECTIVES(rule, section, TCP_RULES) {
        has_ended |= (directive_is(rule, "tcp-check connect") && rule != first) ||
                     request.size > CONVERT_LINE_MAX;
        if (!directive_is(rule, "tcp-check expect")) {
            has_quit = name_in_list(directive_arg(rule, 0), "QUIT*, quit*");
        }
        if (has_ended && has_quit) {
            verdict_give(c, rule, CONVERT_LOST,
                         "Probes close without QUIT. If servers mind, add it to healthcheck.send.");
        } else if (has_ended) {
            refuse_step(c, rule);
        } else if (directive_is(rule, "tcp-check connect")) {
            set_connection(c, probe, verdict_carry(rule));
        } else if (!directive_is(rule, "tcp-check expect")) {
            add_bytes(c, verdict_carry(rule), &request);
        } else if (!is_redis || expects_redis_role(rule)) {
            set_expectation(c, probe, verdict_carry(rule));
            has_ended = !is_redis;
        } else if (name_in_list(directive_arg(rule, 1), "+OK*, +PONG*, OK, PONG")) {
            verdict_give(c, rule, CONVERT_NEEDLESS,
                         "A server that tells its role has passed this step.");
        } else {
            refuse_step(c, rule);
        }
    }
    /* Otherwise the probe of a server with another role would wait for its timeout. */
    if (is_redis && strcasestr(xalloc_string(&request), "QUIT") == NULL) {
        argument_escape(&request, "QUIT\r\n");
    }
    if (request.size > 0) {
        argument_set(c, option, &probe->keys, "healthcheck.send", conversion_take(c, &request));
    }
}

/* doc/how-to/recipes.md explains both logins. */
static void set_login(struct conversion *c, struct probe *probe, struct directive *option)
{
    const char *user = directive_arg_after(option, "user");
    struct buffer login = {0};

    if (user == NULL && directive_is(option, "option mysql-check")) {
        /* The end of the first packet's header, and the protocol's version instead of an error. */
        conversion_set(c, &probe->keys, "healthcheck.expect", "\\x00\\x00\\x00\\x0a");
        return;
    }
    if (user == NULL) {
        verdict_give(c, option, CONVERT_LOST,
                     "Without a user, probes only connect. For a login, add `user NAME`.");
        return;
    }
    if (user[0] == '\0' || strlen(user) > USER_SIZE_MAX) {
        verdict_give(c, option, CONVERT_ERROR, "Expected a user of 1 to %d bytes.", USER_SIZE_MAX);
        return;
    }
    if (directive_arg_after(option, "post-80") != NULL) {
        verdict_give(c, option, CONVERT_LOST,
                     "Probes log in as with post-41. Check that the servers accept that.");
    }
    if (directive_is(option, "option mysql-check")) {
        buffer_printf(&login, "\\x%02zx", 34 + strlen(user));
        argument_escape_hex(&login,
                            "000001018200000000000121"); /* Sequence, flags, limit, charset. */
        for (int i = 0; i < 23; i++) {
            argument_escape_hex(&login, "00");
        }
        argument_escape(&login, user);
        argument_escape_hex(&login, "00000100000001"); /* No password; COM_QUIT. */
        conversion_set(c, &probe->keys, "healthcheck.expect", "\\x07\\x00\\x00\\x02\\x00");
    } else {
        buffer_printf(&login, "\\x00\\x00\\x00\\x%02zx\\x00\\x03\\x00\\x00user\\x00",
                      15 + strlen(user));
        argument_escape(&login, user);
        argument_escape_hex(&login, "0000");
        conversion_set(c, &probe->keys, "healthcheck.expect", "R\\x00\\x00\\x00");
    }
    argument_set(c, option, &probe->keys, "healthcheck.send", conversion_take(c, &login));
}

static struct probe make_probe(struct conversion *c, const struct directive *backend)
{
    struct directive *option = verdict_take(c, backend, CHECK_OPTIONS);
    const struct directive *redispatch = verdict_take(c, backend, "option redispatch");
    struct probe probe = {0};

    if (directive_is(option, "option httpchk")) {
        set_http(c, &probe, option, backend);
    } else if (directive_is(option, "option tcp-check")) {
        set_dialogue(c, &probe, option, backend);
    } else if (directive_is(option, "option mysql-check, option pgsql-check")) {
        set_login(c, &probe, option);
    } else if (directive_is(option, "option redis-check")) {
        conversion_set(c, &probe.keys, "healthcheck.send", "PING\\r\\n");
        conversion_set(c, &probe.keys, "healthcheck.expect", "+PONG");
    } else if (directive_is(option, "option smtpchk")) {
        conversion_set(c, &probe.keys, "healthcheck.expect", "220");
        verdict_give(c, option, CONVERT_LOST, "Probes expect the greeting, but send no HELO.");
    } else if (directive_is(option, "option ssl-hello-chk")) {
        conversion_set(c, &probe.keys, "healthcheck.send", TLS_HELLO);
        conversion_set(c, &probe.keys, "healthcheck.expect", TLS_ANSWER);
    } else if (option != NULL) {
        verdict_from_table(c, option);
    }
    if (argument_number(c, verdict_take(c, backend, "retries"), 3) == 0 ||
        name_in_list(directive_arg(redispatch, 0), "0") ||
        (redispatch == NULL &&
         verdict_carry(directive_next(backend->children, "option redispatch")) != NULL)) {
        conversion_set(c, &probe.keys, "healthcheck.second_try", "false");
    }
    return probe;
}

static void set_tls(struct conversion *c, struct real_server *server, const struct probe *probe,
                    struct directive *cause)
{
    struct string_map *check = &server->check;

    if (string_map_get(check, "healthcheck.type") != NULL) {
        const char *host = string_map_get(check, "healthcheck.http_host");
        const char *sni = probe->sni;

        if (sni == NULL && !probe->ignores_server) {
            struct directive *option = verdict_take(c, server->origin, "check-sni");

            sni = option != NULL ? directive_arg(option, 0) : NULL;
        }
        conversion_set(c, check, "healthcheck.type", "https");
        if (sni != NULL && host == NULL) {
            argument_set(c, cause, check, "healthcheck.http_host", sni);
        } else if (sni != NULL && strcasecmp(sni, host) != 0) {
            verdict_give(c, cause, CONVERT_LOST,
                         "Probes ask TLS for the name of their Host header. Check that the servers "
                         "accept it.");
        }
    } else if (string_map_remove(check, "healthcheck.expect")) {
        string_map_remove(check, "healthcheck.send");
        verdict_unsafe(
            c, cause, LOSS_CHECK,
            "Only HTTP probes have TLS, so this one only connects. Check a port without TLS.");
    } else {
        string_map_remove(check, "healthcheck.send");
        verdict_give(c, cause, CONVERT_LOST,
                     "Probes only connect. For a web server, set healthcheck.type=https.");
    }
}

/* True: the check of SERVER goes to CHECK_PORT, and its clients to another port. */
static bool is_checked_at(const struct real_server *server, unsigned check_port)
{
    return server->port != check_port &&
           strtoul(string_map_get_or_empty(&server->check, "healthcheck.port"), NULL, 10) ==
               check_port;
}

/* A check for a database's role fails on healthy servers, too, and must never admit two writers. */
static void set_role(struct conversion *c, struct server_pool *pool, struct real_server *server)
{
    struct string_map *check = &server->check;
    const char *path = string_map_get_or_empty(check, "healthcheck.http_path");
    const char *expect = string_map_get_or_empty(check, "healthcheck.expect");
    const bool is_patroni = is_checked_at(server, PATRONI_PORT);
    const bool is_root = string_map_get(check, "healthcheck.type") != NULL && strlen(path) <= 1;
    const bool is_primary = (is_patroni && is_root) || name_in_list(path, PRIMARY_PATHS) ||
                            name_in_list(expect, "role:master*");

    if (is_primary || name_in_list(path, REPLICA_PATHS) || name_in_list(expect, "role:*")) {
        conversion_set(c, check, "healthcheck.role", "true");
        conversion_set(c, check, "healthcheck.initial", "offline");
    }
    if (!is_primary || server_pool_is_single(pool)) {
        return;
    }
    conversion_set(c, &pool->config, "traffic.balance", "single");
    if (server->port == POSTGRESQL_PORT || (is_patroni && !is_root) ||
        name_in_list(expect, "role:master*")) {
        verdict_give(c, pool->origin, CONVERT_CARRIED,
                     "Its check asks for a database's primary, so only one server gets clients, "
                     "even while two call themselves primary.");
    } else {
        verdict_give(c, pool->origin, CONVERT_LOST,
                     "Its check seems to ask for a database's primary, so only one server gets "
                     "clients, even if several pass. To use all that pass, unset traffic.balance.");
    }
}

/* HAProxy waits `fastinter` while a server's status is about to change, but lbstate has one interval.
 * With the mean of the pauses before the FALL probes, it finds a dead server as early. */
static unsigned find_interval_s(struct conversion *c, const struct directive *server,
                                unsigned inter_s, unsigned fall)
{
    struct directive *fast = verdict_take(c, server, "fastinter");
    struct directive *down = verdict_take(c, server, "downinter");
    const uint64_t inter_ms = inter_s * UINT64_C(1000);
    const uint64_t fast_ms =
        fast != NULL ? argument_time_ms(c, fast, directive_arg(fast, 0)) : inter_ms;
    const unsigned interval_s =
        (unsigned)MAX((inter_ms / fall + fast_ms - fast_ms / fall) / 1000, 1);

    if (fast_ms != inter_ms) {
        verdict_give(c, fast, CONVERT_CARRIED,
                     "Probes have one interval. With %u s, a server fails about as early.",
                     interval_s);
    }
    if (down != NULL &&
        argument_time_ms(c, down, directive_arg(down, 0)) != interval_s * UINT64_C(1000)) {
        verdict_give(c, down, CONVERT_CARRIED,
                     "Probes have one interval, so an offline server is probed every %u s.",
                     interval_s);
    }
    return interval_s;
}

static bool expects_answer(const struct string_map *check)
{
    return string_map_get(check, "healthcheck.type") != NULL ||
           string_map_get(check, "healthcheck.expect") != NULL;
}

/* `timeout check` begins once a probe has its connection. It also lets `timeout connect` shorten the
 * wait for that. Without it, the whole probe has the time of `inter`. */
static unsigned find_timeout_s(struct conversion *c, const struct real_server *server,
                               unsigned inter_s)
{
    const struct directive *backend = server->origin->parent;
    struct directive *timeout = directive_find(c, backend, "timeout check");
    struct directive *connect = directive_find(c, backend, "timeout connect, contimeout");
    uint64_t connect_s = 0;

    if (timeout == NULL) {
        return inter_s;
    }
    if (expects_answer(&server->check)) {
        const unsigned seconds = argument_seconds(c, verdict_carry(timeout), 0);

        return seconds > 0 ? seconds : inter_s;
    }
    if (connect != NULL) {
        connect_s = (argument_time_ms(c, connect, directive_arg(connect, 0)) + 999) / 1000;
    }
    if (connect_s > 0 && connect_s < inter_s) {
        verdict_carry(timeout);
        verdict_carry(connect);
        return (unsigned)connect_s;
    }
    verdict_give(c, timeout, CONVERT_NEEDLESS,
                 "A probe that only connects waits as long as `inter`, as in HAProxy.");
    return inter_s;
}

static void set_check(struct conversion *c, struct server_pool *pool, struct real_server *server,
                      const struct probe *probe)
{
    const struct directive *d = server->origin;
    struct directive *tls = probe->ignores_server ? NULL : verdict_take(c, d, "check-ssl");
    const unsigned inter_s = argument_seconds(c, verdict_take(c, d, "inter"), 2);
    struct string_map *check = &server->check;
    struct check_times times;

    for (size_t i = 0; i < probe->keys.n_pairs; i++) {
        conversion_set(c, check, probe->keys.pairs[i].key, probe->keys.pairs[i].value);
    }
    if (string_map_get(check, "healthcheck.port") == NULL) {
        real_server_set_check_port(c, server, verdict_take(c, d, "port"));
    }
    real_server_set_check_address(c, server, verdict_take(c, d, "addr"));
    if (tls != NULL || probe->tls != NULL) {
        set_tls(c, server, probe, tls != NULL ? tls : probe->tls);
    }
    times.fall = argument_number(c, verdict_take(c, d, "fall"), 3);
    times.rise = argument_number(c, verdict_take(c, d, "rise"), 2);
    times.interval_s = find_interval_s(c, d, inter_s, MAX(times.fall, 1));
    times.timeout_s = find_timeout_s(c, server, inter_s);
    check_times_to_keys(c, check, times);
    if (name_in_list(directive_arg(verdict_take(c, d, "init-state"), 0), "down, fully-down")) {
        conversion_set(c, check, "healthcheck.initial", "offline");
    }
    set_role(c, pool, server);

    /* Patroni and Galera's clustercheck give both methods the same status. */
    if (probe->options_method != NULL && !is_checked_at(server, PATRONI_PORT) &&
        !is_checked_at(server, CLUSTERCHECK_PORT)) {
        verdict_give(c, probe->options_method, CONVERT_LOST,
                     "Probes use GET instead of OPTIONS. Check that the servers answer it alike.");
    } else if (probe->options_method != NULL) {
        verdict_note_once(c, probe->options_method,
                          "Probes use GET instead of OPTIONS, which Patroni and Galera's "
                          "clustercheck answer alike.");
    }
}

void haproxy_set_checks(struct conversion *c, struct server_pool *pool, struct directive *backend)
{
    struct directive *redispatch = directive_find(c, backend, "option redispatch");
    struct directive *connect = directive_find(c, backend, "timeout connect, contimeout");
    struct probe probe = {0};
    bool has_probe = false;

    for (struct real_server *server = pool->servers; server != NULL; server = server->next) {
        if (verdict_take(c, server->origin, "check") != NULL) {
            probe = has_probe ? probe : make_probe(c, backend);
            has_probe = true;
            set_check(c, pool, server, &probe);
        }
    }
    if (!has_probe && redispatch != NULL && pool->n_servers > 1) {
        verdict_give(c, redispatch, CONVERT_LOST,
                     "Ports without a check have no second try. Set healthcheck=true.");
    }
    if (!has_probe && connect != NULL) {
        verdict_note_once(c, connect,
                          "At a port without a check, a client waits for a silent server until its "
                          "own timeout ends. HAProxy closed the connection.");
    }
}

void haproxy_judge_check_timeout(struct conversion *c, const struct server_pool *pool,
                                 const struct directive *backend)
{
    struct directive *timeout = directive_find(c, backend, "timeout check");
    bool is_longer = false;

    if (timeout == NULL || !expects_answer(&pool->config)) {
        return;
    }
    for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
        is_longer |= s->check.n_pairs > 0 &&
                     argument_seconds(c, timeout, 0) >
                         argument_seconds(c, directive_find(c, s->origin, "inter"), 2);
    }
    if (is_longer && !server_pool_is_single(pool) && !server_pool_has_backup(pool) &&
        string_map_get(&pool->config, "healthcheck.second_try") == NULL) {
        verdict_note_once(c, timeout,
                          "Probes also wait that long to connect, so a silent server is offline "
                          "later. Until then, the second try takes its clients to other servers.");
    } else if (is_longer) {
        verdict_give(c, timeout, CONVERT_LOST,
                     "Probes also wait that long to connect, so a silent server fails later. "
                     "Consider a shorter healthcheck.timeout.");
    }
}

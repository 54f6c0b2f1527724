/* lbctl load-balancer backend register: from the command line to a registration. */
#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/frontends/load_balancer.h"
#include "ctl/commands/frontends/record_parts.h"
#include "ctl/commands/register/lifetime.h"
#include "ctl/io/xjson.h"
#include "rules/ip.h"

#include <sys/param.h>

/* A slow attempt must leave time for others before the lease ends. */
#define ATTEMPTS_PER_TTL 5
#define ATTEMPT_MS_MIN   1000U
#define ATTEMPT_MS_MAX   5000U

/* *SECONDS has the default. */
static int read_seconds(const struct ctl *ctl, enum option_id id, const char *name, unsigned max,
                        unsigned *seconds, struct lbstate_error *error)
{
    const char *text = ctl->arguments->values[id];

    return text != NULL ? arguments_number(name, text, max, seconds, error) : LBSTATE_OK;
}

/* Without `--`, a short command passes for NAME and TARGET, and may shift the other words. The daemon's
 * error would be about those. */
static int check_for_command(const struct arguments *arguments, struct lbstate_error *error)
{
    json_t *backend = NULL;
    int rv;

    if (arguments->n_command_words > 0 || arguments->n_words < arguments->verb->n_words_max) {
        return LBSTATE_OK;
    }
    rv = endpoint_new_backend(arguments->words[3], &backend, error);
    json_decref(backend);
    if (rv != LBSTATE_OK) {
        return client_fail(
            error, LBSTATE_INVALID,
            "The target \"%.200s\" isn't an IP address with optional ports. " ARGS_HINT_OF_COMMAND,
            arguments->words[3]);
    }
    if (!ip_parse(arguments->words[1], &(struct ip){0})) {
        return client_fail(
            error, LBSTATE_INVALID,
            "The listen address \"%.200s\" isn't an IP address. " ARGS_HINT_OF_COMMAND,
            arguments->words[1]);
    }
    return LBSTATE_OK;
}

/* Without "ports", the backend joins all. */
static int add_ports(const struct repeated *texts, json_t *backend, struct lbstate_error *error)
{
    for (size_t i = 0; i < texts->n_values; i++) {
        json_t *port;
        const int rv = endpoint_new_port(texts->values[i], &port, error);

        if (rv != LBSTATE_OK) {
            return rv;
        }
        xjson_append(
            record_part_list(backend, "ports"),
            json_sprintf("%s:%s", member_text(port, "protocol"), member_text(port, "listen_port")));
        json_decref(port);
    }
    return LBSTATE_OK;
}

static int register_once(struct registration *registration, struct lbstate_error *error)
{
    const struct arguments *arguments = registration->ctl->arguments;

    if (arguments->n_command_words > 0 || arguments->values[OPTION_DRAIN_TIMEOUT] != NULL) {
        return client_fail(error, LBSTATE_INVALID,
                           "--once takes no command and no --drain-timeout");
    }
    return registration_renew(registration, error);
}

static int register_until_stopped(struct registration *registration, unsigned ttl_s,
                                  struct lbstate_error *error)
{
    const struct ctl *ctl = registration->ctl;
    const unsigned attempt_ms =
        MIN(MAX(ttl_s * 1000 / ATTEMPTS_PER_TTL, ATTEMPT_MS_MIN), ATTEMPT_MS_MAX);
    unsigned drain_s = ARGS_DRAIN_S_DEFAULT;
    const int rv = read_seconds(ctl, OPTION_DRAIN_TIMEOUT, "--drain-timeout", ARGS_DRAIN_S_MAX,
                                &drain_s, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    registration->timeout_ms =
        ctl->arguments->timeout_ms != 0 ? ctl->arguments->timeout_ms : attempt_ms;
    /* Its server may not listen yet. */
    xjson_set(registration->wanted, "state", json_string("drain"));
    return lifetime_run(registration, drain_s, error);
}

int verb_backend_register(struct ctl *ctl, struct lbstate_error *error)
{
    struct registration registration = {.ctl = ctl};
    unsigned ttl_s = ARGS_TTL_S_DEFAULT;
    int rv = read_seconds(ctl, OPTION_TTL, "--ttl", ARGS_TTL_S_MAX, &ttl_s, error);

    rv = rv != LBSTATE_OK ? rv : check_for_command(ctl->arguments, error);
    rv = rv != LBSTATE_OK ? rv : load_balancer_new_backend(ctl, &registration.wanted, error);
    rv = rv != LBSTATE_OK ? rv : add_ports(&ctl->arguments->ports, registration.wanted, error);
    if (rv == LBSTATE_OK) {
        xjson_set(registration.wanted, "ttl", json_integer(ttl_s));
        rv = ctl->arguments->values[OPTION_ONCE] != NULL
                 ? register_once(&registration, error)
                 : register_until_stopped(&registration, ttl_s, error);
    }
    registration_close(&registration);
    return rv;
}

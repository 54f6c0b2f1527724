/* The targets that a network admits. test/integration/rights.py has tenants in a cluster. */
#include "rules/records/tenant.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>

#define INSIDE    "10.1.0.5"
#define OUTSIDE   "10.2.0.5"
#define N_TARGETS 3

static const struct rights tenant = {.type = RIGHTS_CLIENT, .is_restricted = true};
static struct string_pair config[] = {{TENANT_TARGETS_KEY, "10.1.0.0/24"}};
static const struct network lan = {.type = NETWORK_LAN, .config = {.pairs = config, .n_pairs = 1}};

/* The item OUTSIDER of LIST is outside; N_TARGETS: none is. */
static void expect(enum record_kind kind, const struct network_frontend *record, const char *list,
                   size_t outsider)
{
    struct error error = ERROR_INIT;
    int rv = tenant_check_frontend(&tenant, kind, NULL, record, &lan, &error);
    char field[64];

    if (outsider == N_TARGETS) {
        assert_int_equal(rv, ERROR_NONE);
        return;
    }
    snprintf(field, sizeof field, "%s[%zu].target_address", list, outsider);
    assert_int_equal(rv, ERROR_INVALID);
    assert_string_equal(error.message, "Target address \"" OUTSIDE
                                       "\" is not within the network's traffic.targets");
    assert_string_equal(error.field, field);
}

static void each_port_of_a_forward_is_checked(void **state)
{
    struct network_forward_port ports[N_TARGETS] = {0};
    const struct network_forward forward = {.ports = ports, .n_ports = N_TARGETS};

    (void)state;
    for (size_t outsider = 0; outsider <= N_TARGETS; outsider++) {
        for (size_t i = 0; i < N_TARGETS; i++) {
            ports[i].target_address = i == outsider ? OUTSIDE : INSIDE;
        }
        expect(RECORD_FORWARD, &forward.frontend, "ports", outsider);
    }
}

static void each_backend_of_a_load_balancer_is_checked(void **state)
{
    struct network_load_balancer_backend backends[N_TARGETS] = {0};
    const struct network_load_balancer lb = {.backends = backends, .n_backends = N_TARGETS};

    (void)state;
    for (size_t outsider = 0; outsider <= N_TARGETS; outsider++) {
        for (size_t i = 0; i < N_TARGETS; i++) {
            backends[i].target_address = i == outsider ? OUTSIDE : INSIDE;
        }
        expect(RECORD_LOAD_BALANCER, &lb.frontend, "backends", outsider);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_port_of_a_forward_is_checked),
        cmocka_unit_test(each_backend_of_a_load_balancer_is_checked),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

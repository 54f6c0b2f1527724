/* When a lease ends, in seeded histories of services that die or can't renew.
 * test/integration/backend_leases.py has leases in a cluster. */
#include "rules/records/backend_lease.h"
#include "test/lib/cmocka_all.h"

#include <stdlib.h>

#define SECOND_US    UINT64_C(1000000)
#define TTL_US       (10 * SECOND_US)
#define STEP_US      (SECOND_US / 20)
#define RETRY_US     SECOND_US /* After a failed renewal. */
#define END_US       (200 * SECOND_US)
#define SERVICES_MAX 8
#define N_SEEDS      500

struct history {
    unsigned seed;
    size_t n;
    uint64_t interval_us; /* Of the renewals; each may be up to 5 % later. */
    uint64_t outage_us;   /* No renewal arrives from this time until the next. */
    uint64_t outage_end_us;
    uint64_t death_us; /* Of the first service. */
    uint64_t slowness; /* The ttl and the interval of the last service are so many times as long. */

    struct backend_lease leases[SERVICES_MAX];
    uint64_t next_us[SERVICES_MAX];
    uint64_t removed_us[SERVICES_MAX]; /* 0: it has stayed. */
};

static uint64_t draw(struct history *h, uint64_t low_us, uint64_t high_us)
{
    return low_us + (uint64_t)rand_r(&h->seed) % (high_us - low_us);
}

static struct history make_history(unsigned seed, uint64_t interval_us)
{
    struct history h = {
        .seed = seed, .interval_us = interval_us, .death_us = END_US, .slowness = 1};

    h.n = (size_t)draw(&h, 2, SERVICES_MAX + 1);
    for (size_t i = 0; i < h.n; i++) {
        backend_lease_grant(&h.leases[i], TTL_US, 0);
        h.next_us[i] = draw(&h, 0, interval_us);
    }
    return h;
}

static void renew(struct history *h, size_t i, uint64_t now_us)
{
    const uint64_t factor = i == h->n - 1 ? h->slowness : 1;

    if (now_us < h->next_us[i] || (i == 0 && now_us >= h->death_us)) {
        return;
    }
    if (h->outage_us <= now_us && now_us < h->outage_end_us) {
        h->next_us[i] = now_us + draw(h, 0, RETRY_US);
    } else {
        backend_lease_renew(&h->leases[i], factor * TTL_US, now_us);
        h->next_us[i] =
            now_us + factor * draw(h, h->interval_us, h->interval_us + h->interval_us / 20);
    }
}

static void run(struct history *h)
{
    for (uint64_t now_us = STEP_US; now_us < END_US; now_us += STEP_US) {
        for (size_t i = 0; i < h->n; i++) {
            renew(h, i, now_us);
            for (size_t k = 0; k < h->n; k++) {
                if (h->removed_us[k] == 0 &&
                    backend_lease_is_abandoned(&h->leases[k], h->leases, h->n, now_us)) {
                    h->removed_us[k] = now_us;
                }
            }
        }
    }
}

static void assert_all_stay(const struct history *h, size_t first)
{
    for (size_t i = first; i < h->n; i++) {
        assert_int_equal(h->removed_us[i], 0);
    }
}

static void a_dead_service_goes_at_the_end_of_its_lease(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= N_SEEDS; seed++) {
        struct history h = make_history(seed, TTL_US / 3);

        h.death_us = draw(&h, 10 * SECOND_US, 60 * SECOND_US);
        run(&h);
        assert_int_equal(h.removed_us[0], h.leases[0].renewed_us + TTL_US);
        assert_all_stay(&h, 1);
    }
}

static void an_outage_of_any_length_removes_nothing(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= N_SEEDS; seed++) {
        /* Some services renew at once, and others only after half of their time. */
        struct history h = make_history(seed, TTL_US / (2 + seed % 9));

        h.outage_us = draw(&h, 30 * SECOND_US, 60 * SECOND_US);
        h.outage_end_us = h.outage_us + draw(&h, 0, 3 * TTL_US);
        run(&h);
        assert_all_stay(&h, 0);
    }
}

static void a_long_lease_does_not_hide_an_outage(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= N_SEEDS; seed++) {
        struct history h = make_history(seed, TTL_US / 3);

        h.slowness = 2 + seed % 9;
        h.outage_us = draw(&h, 30 * SECOND_US, 90 * SECOND_US);
        h.outage_end_us = h.outage_us + draw(&h, 0, 3 * TTL_US);
        h.death_us = seed % 2 == 0 ? h.outage_end_us : END_US;
        run(&h);
        assert_int_equal(h.removed_us[0] != 0, h.death_us != END_US);
        assert_all_stay(&h, 1);
    }
}

/* The other renewals are too rare to show that the API has worked all the time. */
static void an_earlier_renewal_still_counts(void **state)
{
    struct backend_lease leases[2] = {0};
    const uint64_t interval_us = TTL_US / 2 + STEP_US;

    (void)state;
    backend_lease_grant(&leases[0], TTL_US, 0);
    backend_lease_grant(&leases[1], 2 * TTL_US, 0);
    backend_lease_renew(&leases[1], 2 * TTL_US, interval_us);
    backend_lease_renew(&leases[1], 2 * TTL_US, 2 * interval_us);
    assert_true(backend_lease_is_abandoned(&leases[0], leases, 2, 2 * interval_us));
}

static void a_lasting_outage_removes_no_service_that_renews_rarely(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= N_SEEDS; seed++) {
        struct history h = make_history(seed, TTL_US * 8 / 10);

        h.outage_us = draw(&h, 30 * SECOND_US, 60 * SECOND_US);
        h.outage_end_us = END_US;
        run(&h);
        assert_all_stay(&h, 0);
    }
}

static void a_service_that_dies_in_an_outage_goes_after_it(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= N_SEEDS; seed++) {
        struct history h = make_history(seed, TTL_US / 3);

        h.outage_us = draw(&h, 10 * SECOND_US, 60 * SECOND_US);
        h.outage_end_us = h.outage_us + 3 * TTL_US;
        h.death_us = h.outage_us + TTL_US;
        run(&h);
        assert_in_range(h.removed_us[0], h.outage_end_us + TTL_US / 2, h.outage_end_us + TTL_US);
        assert_all_stay(&h, 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dead_service_goes_at_the_end_of_its_lease),
        cmocka_unit_test(an_outage_of_any_length_removes_nothing),
        cmocka_unit_test(a_long_lease_does_not_hide_an_outage),
        cmocka_unit_test(an_earlier_renewal_still_counts),
        cmocka_unit_test(a_lasting_outage_removes_no_service_that_renews_rarely),
        cmocka_unit_test(a_service_that_dies_in_an_outage_goes_after_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

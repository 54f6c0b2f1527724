/* When a load balancer changes its node without a leader, because of the backends. */
#include "base/log.h"
#include "test/unit/traffic/vips_fixture.h"
#include "traffic/control/update/controller.h"

#define REQUEST "offer " VIP "\n"
#define TWO_PORTS                                                                                  \
    "'config':{'healthcheck':'true'},'backends':[" A "," B "],'ports':["                           \
    "{'protocol':'tcp','listen_port':'80','target_backend':['a']},"                                \
    "{'protocol':'tcp','listen_port':'81','target_backend':['b']}]"

static const uint8_t no_carrier[] = {WAY_NO_CARRIER, WAY_NO_CARRIER, WAY_USUAL};

static uint64_t now_us = 1;

uint64_t __wrap_clock_monotonic_us(void);
uint64_t __wrap_clock_monotonic_us(void)
{
    return now_us;
}

static void after_ms(uint64_t ms, const char *transcript)
{
    now_us += ms * 1000;
    expect(transcript);
}

/* Without a parent, the world has no interface for the requests. */
static void start(const char *holder, const char *record)
{
    start_as(holder, record);
    network("lan", "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28','parent':'eth0'}");
    deliver(NULL);
    finish_commit(NULL, NULL);
}

static struct vip *get_vip(void)
{
    const struct ip address = world_ip(VIP);

    return vips_find(&vips, &address);
}

/* Returns the state afterwards. */
static enum vip_state hear(enum frame_kind kind)
{
    struct frame frame = frame_from(2, PRIORITY_HOLDER);

    frame.kind = kind;
    frame.is_private = kind != FRAME_CLAIM;
    world.link.on_usage(&vips, &frame);
    expect(NULL);
    return get_vip()->state;
}

static void probe(const char *target, bool passes)
{
    if (passes) {
        world_probe(target, CHECK_ONLINE, "");
    } else {
        world_fail(target, CAUSE_REFUSED, "Connection refused");
    }
    expect(NULL);
}

static void set_ways(const uint8_t *ways)
{
    world_set_ways(ways, ways == NULL ? 0 : sizeof no_carrier);
    vips_mark(get_vip());
    expect(NULL);
}

static void test_a_holder_asks_only_while_it_lacks_a_port(void **state)
{
    (void)state;
    start(MINE, CHECKED);
    probe("10.0.0.1", false);
    after_ms(500, "");
    probe("10.0.0.2", false);
    after_ms(499, "");
    assert_int_equal(hear(FRAME_CLAIM), VIP_HOLDER);
    after_ms(1, NULL);
    after_ms(500, REQUEST);
    probe("10.0.0.1", true);
    after_ms(500, "");
    assert_int_equal(hear(FRAME_CLAIM), VIP_HOLDER);
}

static void test_a_holder_yields_only_to_a_daemon_that_hears_it(void **state)
{
    (void)state;
    start(MINE, PLAIN);
    set_ways(no_carrier);
    after_ms(500, REQUEST);
    world.is_deaf = true;
    assert_int_equal(hear(FRAME_CLAIM), VIP_HOLDER);
    world.is_deaf = false;
    world.is_unreached = true;
    assert_int_equal(hear(FRAME_CLAIM), VIP_HOLDER);
    world.is_unreached = false;
    assert_int_equal(hear(FRAME_CLAIM), VIP_YIELDED);
    after_ms(500, "");
}

static void confirm_for_ms(unsigned ms)
{
    for (unsigned i = 0; i < ms; i += 500) {
        controller_confirm(&vips, now_us + 800000);
        after_ms(500, NULL);
    }
}

static void test_a_confirmed_holder_takes_nothing_back_while_its_probes_fail(void **state)
{
    (void)state;
    start(MINE, TWO_PORTS);
    probe("10.0.0.1", true);
    probe("10.0.0.2", false);
    after_ms(500, NULL);
    assert_int_equal(hear(FRAME_CLAIM), VIP_YIELDED);
    confirm_for_ms(10000);
    assert_int_equal(get_vip()->state, VIP_YIELDED);
    probe("10.0.0.1", true);
    probe("10.0.0.2", true);
    confirm_for_ms(500);
    assert_true(vip_is_wanted(get_vip()));
}

static void test_a_taker_needs_a_carrier(void **state)
{
    (void)state;
    start(THEIRS, PLAIN);
    set_ways(no_carrier);
    assert_int_equal(hear(FRAME_HANDOVER), VIP_BACKUP);
    assert_int_equal(hear(FRAME_HANDOVER), VIP_BACKUP);
    set_ways(NULL);
    assert_int_equal(hear(FRAME_HANDOVER), VIP_PROBING);
}

static void test_a_taker_must_reach_each_port(void **state)
{
    (void)state;
    start(THEIRS, TWO_PORTS);
    assert_true(queue_empty(&world.subscribers));
    assert_int_equal(hear(FRAME_HANDOVER), VIP_BACKUP);
    probe("10.0.0.1", true);
    probe("10.0.0.2", false);
    assert_int_equal(hear(FRAME_HANDOVER), VIP_BACKUP);
    probe("10.0.0.2", true);
    assert_int_equal(get_vip()->state, VIP_BACKUP);
    assert_int_equal(hear(FRAME_HANDOVER), VIP_PROBING);
}

static void test_passes_end_with_the_requests(void **state)
{
    (void)state;
    start(THEIRS, CHECKED);
    hear(FRAME_HANDOVER);
    probe("10.0.0.1", true);
    after_ms(1500, NULL);
    assert_false(queue_empty(&world.subscribers));
    after_ms(1, NULL);
    assert_true(queue_empty(&world.subscribers));
    assert_int_equal(hear(FRAME_HANDOVER), VIP_BACKUP);
    assert_int_equal(hear(FRAME_HANDOVER), VIP_BACKUP);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_holder_asks_only_while_it_lacks_a_port),
        TEST(test_a_holder_yields_only_to_a_daemon_that_hears_it),
        TEST(test_a_confirmed_holder_takes_nothing_back_while_its_probes_fail),
        TEST(test_a_taker_needs_a_carrier),
        TEST(test_a_taker_must_reach_each_port),
        TEST(test_passes_end_with_the_requests),
    };

    log_configure(LOG_LEVEL_ERROR, LOG_TARGET_STDERR, LOG_FORMAT_TEXT);
    return cmocka_run_group_tests(tests, NULL, NULL);
}

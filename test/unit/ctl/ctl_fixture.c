#include "test/unit/ctl/ctl_fixture.h"

#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"

const char ctl_record_text[] =
    "{\"description\":\"d\",\"config\":{\"user.foo\":\"bar\"},\"backends\":[{\"name\":\"b1\","
    "\"description\":\"\",\"target_port\":\"80\",\"target_address\":\"10.10.10.10\"}],\"ports\":"
    "[{\"description\":\"\",\"protocol\":\"tcp\",\"listen_port\":\"80\",\"target_backend\":"
    "[\"b1\"]},{\"description\":\"\",\"protocol\":\"udp\",\"listen_port\":\"53\","
    "\"target_backend\":[]}],\"listen_address\":\"192.0.2.1\",\"location\":\"\"}";

static const char network_text[] =
    "{\"config\":{\"ipv4.address\":\"10.10.10.1/24\"},\"description\":\"\",\"name\":\"ovn0\","
    "\"type\":\"ovn\",\"used_by\":[\"a\",\"b\"],\"managed\":true,\"status\":\"Created\","
    "\"locations\":[\"none\"],\"project\":\"default\"}";

void start(struct fake_incus *incus)
{
    fake_incus_start(incus);
    fake_incus_add(incus, "default", "/1.0/networks/ovn0", network_text);
    fake_incus_add(incus, "default", LB, ctl_record_text);
}

void stop(struct fake_incus *incus)
{
    ctl_run_end();
    fake_incus_stop(incus);
}

void assert_body(struct fake_incus *incus, size_t i, const char *expected)
{
    assert_string_equal(fake_daemon_request(incus->daemon, i), expected);
}

/* vips_fixture.h - a load balancer with two backends at the VIP of traffic_watch.h. */
#ifndef LBSTATE_TEST_UNIT_VIPS_FIXTURE_H
#define LBSTATE_TEST_UNIT_VIPS_FIXTURE_H

#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/traffic_watch.h"

#define LAN     "'type':'lan','config':{'ipv4.routes':'192.0.2.80/28'}"
#define A       "{'name':'a','target_address':'10.0.0.1','target_port':'8080'}"
#define B       "{'name':'b','target_address':'10.0.0.2','target_port':'8080'}"
#define PORT_80 "'ports':[{'protocol':'tcp','listen_port':'80','target_backend':['a','b']}]"
#define PLAIN   "'backends':[" A "," B "]," PORT_80
#define CHECKED "'config':{'healthcheck':'true'}," PLAIN
#define A_FAILED                                                                                   \
    "'targets':[{'address':'10.0.0.1','protocol':'tcp','port':8080,'last_port':8080,"              \
    "'status':'offline','reason':'Refused','since':0,'cause':'other'}]"

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)
/* The kernel has VIP from an earlier run. */
#define RESTART_TEST(NAME)                                                                         \
    cmocka_unit_test_prestate_setup_teardown(NAME, set_up, tear_down, (char[]){VIP})

/* Delivers the network, the load balancer and its holder, and finishes the commit. */
void start_as(const char *holder, const char *record);

/* Takes the only report that is due. */
void assert_report_has(const char *part);

#endif

#include "test/unit/traffic/vips_fixture.h"

#include "traffic/control/session/reports.h"
#include "traffic/control/update/controller.h"
#include "traffic/control/vip/report_lists.h"

void start_as(const char *holder, const char *record)
{
    controller_set_member(&vips, 1);
    network("lan", LAN);
    put("load-balancer", record);
    put("holder", holder);
    deliver(NULL);
    finish_commit(NULL, NULL);
}

void assert_report_has(const char *part)
{
    struct buffer body = {0};
    struct queue sent;

    queue_init(&sent);
    reports_write_health(&vips, &vips.reports->health, &sent, &body);
    assert_non_null(queue_pop(&sent));
    assert_true(queue_empty(&sent));
    assert_has(&body, part);
}

#include "traffic/diagnosis/selftest/failure_reports.h"

#include "base/clock.h"

/* A finding ends this long after the last failure report. The sender repeats one within 5 s. */
#define MEMORY_US UINT64_C(7000000)

/* True if the reporting node TESTER has the current record. An old one may list a closed port. */
static bool is_current(const struct vip *vip, const struct speaker *tester)
{
    const struct catalog *catalog = &vip->vips->catalog;
    const struct catalog_record *record = catalog_find(catalog, &vip->address, NULL);

    return record != NULL && record->has_self_test && tester->history == catalog->history &&
           tester->revision >= (uint64_t)record->revision;
}

/* True if this node is VIP's holder, which the testing nodes ask about real clients. */
static bool is_active(const struct vip *vip)
{
    return vip->is_bgp ? vip->is_assigned : vip->state >= VIP_HOLDER;
}

void failure_reports_hear(struct failure_reports *failure_reports, const struct vip *vip,
                          const struct frame *frame)
{
    if (!is_active(vip) || !is_current(vip, &frame->speaker) ||
        (failure_reports->until_us != 0 &&
         ip_compare(&failure_reports->address, &vip->address) != 0) ||
        !client_evidence_lacks_excuse(failure_reports->client_evidence, vip, frame->protocol,
                                      frame->port)) {
        return;
    }
    findings_set(vip->findings, OWNER_FAILURE_REPORTS, CODE_SELF_TEST_FAILS_ELSEWHERE, NULL);
    failure_reports->address = vip->address;
    failure_reports->until_us = clock_monotonic_us() + MEMORY_US;
}

void failure_reports_expire(struct failure_reports *failure_reports, uint64_t now_us)
{
    const struct vip *vip = failure_reports->until_us == 0
                                ? NULL
                                : vips_find(failure_reports->vips, &failure_reports->address);

    if (vip == NULL) {
        failure_reports->until_us = 0;
    } else if (now_us >= failure_reports->until_us || !is_active(vip)) {
        findings_clear(vip->findings, OWNER_FAILURE_REPORTS);
        failure_reports->until_us = 0;
    }
}

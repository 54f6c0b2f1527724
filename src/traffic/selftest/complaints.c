#include "traffic/selftest/complaints.h"

#include "base/clock.h"

/* A tester complains after each series. One of silent tries takes 5 s with its pause and its question. */
#define MEMORY_US UINT64_C(7000000)

/* A tester without the store goes on with its last records, and may try what is closed to it by now. */
static bool is_current(const struct vip *vip, const struct speaker *tester)
{
    const struct catalog *catalog = &vip->vips->catalog;
    const struct catalog_record *record = catalog_find(catalog, &vip->address, NULL);

    return record != NULL && record->has_self_test && tester->history == catalog->history &&
           tester->revision >= (uint64_t)record->revision;
}

static void hear(void *data, struct vip *vip, const struct frame *frame)
{
    struct complaints *complaints = data;

    if (vip->state < VIP_HOLDER || !is_current(vip, &frame->speaker) ||
        (complaints->until_us != 0 && ip_compare(&complaints->address, &vip->address) != 0) ||
        !witness_lacks_excuse(complaints->witness, vip, frame->protocol, frame->port)) {
        return;
    }
    findings_set(&vip->vips->findings, &vip->findings, CODE_SELF_TEST_FAILS_ELSEWHERE, NULL);
    complaints->address = vip->address;
    complaints->until_us = clock_monotonic_us() + MEMORY_US;
}

void complaints_start(struct complaints *complaints, struct vips *vips,
                      const struct witness *witness)
{
    *complaints = (struct complaints){.vips = vips, .witness = witness};
    vips->on_complaint = hear;
    vips->complaint_data = complaints;
}

void complaints_stop(struct complaints *complaints)
{
    complaints->vips->on_complaint = NULL;
}

void complaints_expire(struct complaints *complaints, uint64_t now_us)
{
    struct vips *vips = complaints->vips;
    struct vip *vip = complaints->until_us == 0 ? NULL : vips_find(vips, &complaints->address);

    if (vip == NULL) {
        complaints->until_us = 0;
    } else if (now_us >= complaints->until_us || vip->state < VIP_HOLDER) {
        findings_clear(&vips->findings, &vip->findings, FINDING_SELF_TEST);
        complaints->until_us = 0;
    }
}

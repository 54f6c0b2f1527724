#include "cluster/copy_status.h"

/* The copies with one digest. */
struct group {
    uint64_t digest;
    size_t n_members;
    size_t n_voters;
};

bool copy_status_can_compare(const struct copy *copy)
{
    return copy->report.has_digest && copy->report.misfit_index == 0;
}

static struct group find_group(const struct copy *copies, size_t n_copies, uint64_t digest)
{
    struct group group = {.digest = digest};

    for (size_t i = 0; i < n_copies; i++) {
        if (copy_status_can_compare(&copies[i]) && copies[i].report.digest == digest) {
            group.n_members++;
            group.n_voters += copies[i].votes;
        }
    }
    return group;
}

/* Returns the size of the largest group with another digest than DIGEST. The copies that can't apply
 * an entry are one group. */
static size_t count_rivals(const struct copy *copies, size_t n_copies, uint64_t digest)
{
    size_t n_rivals = 0;
    size_t n_misfits = 0;

    for (size_t i = 0; i < n_copies; i++) {
        n_misfits += copies[i].report.misfit_index != 0;
        if (copy_status_can_compare(&copies[i]) && copies[i].report.digest != digest) {
            size_t n = find_group(copies, n_copies, copies[i].report.digest).n_members;

            n_rivals = n > n_rivals ? n : n_rivals;
        }
    }
    return n_misfits > n_rivals ? n_misfits : n_rivals;
}

/* Returns a group without members if there is no majority. */
static struct group find_majority(const struct copy *copies, size_t n_copies, size_t n_voters)
{
    for (size_t i = 0; i < n_copies; i++) {
        const struct group group = find_group(copies, n_copies, copies[i].report.digest);

        if (group.n_voters > n_voters / 2 &&
            group.n_members > count_rivals(copies, n_copies, group.digest)) {
            return group;
        }
    }
    return (struct group){0};
}

static enum copy_status judge_unanswered(enum copy_answer answer)
{
    switch (answer) {
    case COPY_NOT_ASKED:
        return COPY_NONE;
    case COPY_NO_ROUTE:
        return COPY_OUTDATED;
    default:
        return COPY_SILENT;
    }
}

bool copy_status_judge(struct copy *copies, size_t n_copies, size_t n_voters, uint64_t index)
{
    const struct group majority = find_majority(copies, n_copies, n_voters);
    const bool has_majority = majority.n_members > 0;

    for (size_t i = 0; i < n_copies; i++) {
        struct copy *copy = &copies[i];
        const struct db_replica_report *report = &copy->report;

        if (copy->answer != COPY_REPORTED) {
            copy->verdict = judge_unanswered(copy->answer);
        } else if (report->misfit_index != 0) {
            copy->verdict =
                has_majority && index >= report->misfit_index ? COPY_DIFFERS : COPY_MISFIT;
        } else if (!report->has_digest) {
            copy->verdict = COPY_BEHIND;
        } else if (has_majority) {
            copy->verdict = report->digest == majority.digest ? COPY_EQUAL : COPY_DIFFERS;
        } else {
            copy->verdict = count_rivals(copies, n_copies, report->digest) > 0 ? COPY_DISPUTED
                                                                               : COPY_UNCONFIRMED;
        }
    }
    return has_majority;
}

bool copy_status_is_final(const struct copy *copies, size_t n_copies)
{
    size_t n_equal = 0;
    size_t n_others = 0;

    for (size_t i = 0; i < n_copies; i++) {
        const enum copy_status verdict = copies[i].verdict;

        n_equal += verdict == COPY_EQUAL;
        n_others += verdict == COPY_DIFFERS || verdict == COPY_MISFIT || verdict == COPY_SILENT;
    }
    return n_equal > n_others;
}

uint64_t copy_status_choose_index(const struct copy *copies, size_t n_copies, uint64_t index)
{
    uint64_t newest = 0;
    bool is_too_old = false;

    for (size_t i = 0; i < n_copies; i++) {
        const struct db_replica_report *report = &copies[i].report;

        newest = report->last_index > newest ? report->last_index : newest;
        is_too_old = is_too_old || report->misfit_index > index ||
                     (!report->has_digest && report->last_index > index);
    }
    return is_too_old && newest > index ? newest : 0;
}

const char *copy_status_name(enum copy_status verdict)
{
    static const char *const names[] = {
        [COPY_EQUAL] = "equal",       [COPY_DIFFERS] = "differs",
        [COPY_DISPUTED] = "disputed", [COPY_UNCONFIRMED] = "unconfirmed",
        [COPY_MISFIT] = "misfit",     [COPY_BEHIND] = "behind",
        [COPY_NONE] = "none",         [COPY_SILENT] = "silent",
        [COPY_OUTDATED] = "outdated",
    };

    return names[verdict];
}

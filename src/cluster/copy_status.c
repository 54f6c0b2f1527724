#include "cluster/copy_status.h"

bool copy_status_can_compare(const struct copy *copy)
{
    return copy->report.has_digest && copy->report.misfit_index == 0;
}

static bool has_digest(const struct copy *copy, uint64_t digest)
{
    return copy_status_can_compare(copy) && copy->report.digest == digest;
}

static const struct copy *find_copy(const struct copy *copies, size_t n_copies, uint64_t id)
{
    for (size_t i = 0; i < n_copies; i++) {
        if (copies[i].id == id) {
            return &copies[i];
        }
    }
    return NULL;
}

/* Returns the id of the member at the beginning of COPY's chain of sources. Members that have their
 * copies from each other get the lowest of their ids. */
static uint64_t find_origin(const struct copy *copies, size_t n_copies, const struct copy *copy)
{
    uint64_t lowest = UINT64_MAX;

    for (size_t step = 0; step < 2 * n_copies; step++) {
        const struct copy *source = find_copy(copies, n_copies, copy->source_id);

        if (copy->source_id == 0 || source == NULL) {
            return copy->source_id == 0 ? copy->id : copy->source_id;
        }
        lowest = step >= n_copies && copy->id < lowest ? copy->id : lowest;
        copy = source;
    }
    return lowest;
}

/* True: no copy before number I has its digest and its origin. With ONLY_VOTERS, no voter's. */
static bool is_first_witness(const struct copy *copies, size_t n_copies, size_t i, bool only_voters)
{
    const uint64_t origin = find_origin(copies, n_copies, &copies[i]);

    for (size_t j = 0; j < i; j++) {
        if ((copies[j].votes || !only_voters) && has_digest(&copies[j], copies[i].report.digest) &&
            find_origin(copies, n_copies, &copies[j]) == origin) {
            return false;
        }
    }
    return true;
}

static size_t count_equal(const struct copy *copies, size_t n_copies, uint64_t digest)
{
    size_t n = 0;

    for (size_t i = 0; i < n_copies; i++) {
        n += has_digest(&copies[i], digest);
    }
    return n;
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
            size_t n = count_equal(copies, n_copies, copies[i].report.digest);

            n_rivals = n > n_rivals ? n : n_rivals;
        }
    }
    return n_misfits > n_rivals ? n_misfits : n_rivals;
}

/* True: the copies with DIGEST are a majority. */
static bool is_majority(const struct copy *copies, size_t n_copies, size_t n_voters,
                        uint64_t digest)
{
    const size_t n_rivals = count_rivals(copies, n_copies, digest);
    size_t n_members = 0;
    size_t n_votes = 0;

    for (size_t i = 0; i < n_copies; i++) {
        if (has_digest(&copies[i], digest)) {
            n_members += n_rivals == 0 || is_first_witness(copies, n_copies, i, false);
            n_votes +=
                copies[i].votes && (n_rivals == 0 || is_first_witness(copies, n_copies, i, true));
        }
    }
    return n_votes > n_voters / 2 && n_members > n_rivals;
}

/* Returns one copy of the majority; NULL: there is none. */
static const struct copy *find_majority(const struct copy *copies, size_t n_copies, size_t n_voters)
{
    for (size_t i = 0; i < n_copies; i++) {
        if (is_majority(copies, n_copies, n_voters, copies[i].report.digest)) {
            return &copies[i];
        }
    }
    return NULL;
}

bool copy_status_is_witnessed(const struct copy *copies, size_t n_copies, const struct copy *own)
{
    const uint64_t origin = find_origin(copies, n_copies, own);
    bool are_all_equal = copy_status_can_compare(own);

    for (size_t i = 0; i < n_copies && copy_status_can_compare(own); i++) {
        const bool is_equal = has_digest(&copies[i], own->report.digest);

        if (is_equal && find_origin(copies, n_copies, &copies[i]) != origin) {
            return true;
        }
        are_all_equal = are_all_equal && (is_equal || copies[i].answer == COPY_NOT_ASKED);
    }
    return are_all_equal;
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
    const struct copy *majority = find_majority(copies, n_copies, n_voters);
    const bool has_majority = majority != NULL;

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
            copy->verdict = report->digest == majority->report.digest ? COPY_EQUAL : COPY_DIFFERS;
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

#include "traffic/dataplane/lasting/carried_counts.h"

#include "base/log.h"

const char *carried_end_name(enum carried_end how)
{
    static const char *const names[N_CARRIED_ENDS] = {
        [CARRIED_CLOSED] = "closed", [CARRIED_RESET] = "reset", [CARRIED_REFUSED] = "refused"};

    return names[how];
}

void carried_counts_note_end(struct carried_counts *counts, enum carried_end how,
                             uint32_t inserted_s, uint32_t now_s)
{
    counts->n_ended[how] += inserted_s != 0 && now_s - inserted_s < CARRIED_SOON_S;
}

static void sum_up(const struct carried_counts *counts, const struct carried_counts *before)
{
    uint64_t n[N_CARRIED_ENDS];

    for (enum carried_end how = 0; how < N_CARRIED_ENDS; how++) {
        n[how] = counts->n_ended[how] - before->n_ended[how];
    }
    log_event(LOG_LEVEL_INFO, "sharing", "Counted the connections that ended soon after a move",
              LOG_INTEGER("carried", counts->n_carried - before->n_carried),
              LOG_INTEGER("closed", n[CARRIED_CLOSED]), LOG_INTEGER("reset", n[CARRIED_RESET]),
              LOG_INTEGER("refused", n[CARRIED_REFUSED]), LOG_INTEGER("within_s", CARRIED_SOON_S));
}

void carried_counts_log(const struct carried_counts *counts, struct carried_log *log,
                        uint64_t now_ms)
{
    if (counts->n_carried > log->n_announced) {
        log_event(LOG_LEVEL_INFO, "sharing", "Took over open connections",
                  LOG_INTEGER("carried", counts->n_carried - log->n_announced));
        log->n_announced = counts->n_carried;
        log->due_ms = now_ms + CARRIED_SOON_S * UINT64_C(1000);
    } else if (log->due_ms != 0 && now_ms >= log->due_ms) {
        sum_up(counts, &log->summed_up);
        log->summed_up = *counts;
        log->due_ms = 0;
    }
}

#include "traffic/diagnosis/reply_loss.h"

#include <sys/param.h>

/* Two readings of one attempt differ a little in its time. Attempts at once count as one, too. */
#define SAME_ATTEMPT_US UINT64_C(500000)

struct reply_loss reply_loss_advance(struct reply_loss loss, const struct reply_sample *sample)
{
    if (sample->is_served) {
        return (struct reply_loss){.state = REPLIES_ARRIVE};
    }
    if (loss.state != REPLIES_ARRIVE && sample->now_us - loss.last_us > REPLY_LOSS_MEMORY_US) {
        loss = (struct reply_loss){.state = REPLIES_ARRIVE};
    }
    if (sample->failed_us == 0) {
        return loss;
    }
    if (loss.state == REPLIES_ARRIVE) {
        return (struct reply_loss){REPLIES_MISSING, 1, sample->failed_us, sample->failed_us};
    }
    if (sample->failed_us >= loss.last_us + SAME_ATTEMPT_US) {
        loss.n_attempts = MIN(loss.n_attempts + 1, REPLY_LOSS_ATTEMPTS);
        loss.last_us = sample->failed_us;
    }
    if (loss.n_attempts == REPLY_LOSS_ATTEMPTS &&
        loss.last_us - loss.first_us >= REPLY_LOSS_SPAN_US) {
        loss.state = REPLIES_LOST;
    }
    return loss;
}

#include "api/traffic/moves.h"

#include "base/log.h"
#include "records/traffic/move_reason.h"

void moves_log(struct moves *moves, const struct store_assign_request *done)
{
    for (const struct traffic_move *move = done->moves; move != NULL; move = move->next) {
        bool has_taker = move->to[0] != '\0';
        enum log_level level = has_taker ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING;

        log_event(moves->n_moved + moves->n_stranded < MOVES_LOGGED_MAX ? level : LOG_LEVEL_DEBUG,
                  "traffic", has_taker ? "Moved an address" : "No other member can take an address",
                  LOG_TEXT("address", move->place.address),
                  LOG_TEXT("project", move->place.project),
                  LOG_TEXT("network", move->place.network), LOG_TEXT("from", move->from),
                  LOG_TEXT("to", move->to), LOG_TEXT("reason", move_reason_find(move, done)),
                  LOG_TEXT(move->misread == NULL ? NULL : "setting", move->misread));
        moves->n_moved += has_taker;
        moves->n_stranded += !has_taker;
    }
}

void moves_sum_up(struct moves *moves)
{
    size_t n = moves->n_moved + moves->n_stranded;

    if (moves->n_moved > 1 || n > MOVES_LOGGED_MAX) {
        log_event(LOG_LEVEL_INFO, "traffic", "Moved addresses to other members",
                  LOG_INTEGER("addresses", moves->n_moved),
                  LOG_INTEGER("stranded", moves->n_stranded),
                  LOG_INTEGER("unnamed", n > MOVES_LOGGED_MAX ? n - MOVES_LOGGED_MAX : 0));
    }
    *moves = (struct moves){0};
}

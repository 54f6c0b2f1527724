/* notice_checker.h - carries out the decisions of notice.h: asks members, suspends this one, and
 * reports a confirmed notice. Runs on the loop. */
#ifndef LBSTATE_DAEMON_NOTICE_CHECKER_H
#define LBSTATE_DAEMON_NOTICE_CHECKER_H

#include "cluster/cluster.h"

struct notice_checker;

struct notice_checker_options {
    struct cluster *cluster;
    struct tunnel *tunnel;
    /* Member MEMBER_ID continues without this one, which must stop. */
    void (*on_confirmed)(void *data, uint64_t member_id);
    void *data;
};

/* NULL: out of memory. To be freed with free() after the cluster has closed. */
struct notice_checker *notice_checker_new(const struct notice_checker_options *options);

/* Asks the members that are due. To be called at the start, and then once a second. */
void notice_checker_tick(struct notice_checker *checker);

/* notice_receive() for member SENDER_ID; for api.on_notice, with the checker as DATA. */
bool notice_checker_receive(void *data, uint64_t sender_id, bool in_place);

/* Ignores all further ticks, notices and results. To be called before the cluster closes. CHECKER
 * may be NULL. */
void notice_checker_stop(struct notice_checker *checker);

#endif

/* recover_state.h - the state directory of a stopped node, and what the other members say about
 * their logs. For --recover and --replace-copy. All functions block. */
#ifndef LBSTATE_DAEMON_RECOVER_STATE_H
#define LBSTATE_DAEMON_RECOVER_STATE_H

#include "daemon/recover.h"
#include "node/node.h"

struct recovery {
    const struct daemon_settings *settings;
    struct node *node; /* Open: the state directory is locked. */
    struct certificate *certificate;
    bool has_new_key; /* member.pem is lost. */
    struct directory_holder *holder;
    const struct directory *directory;
    struct engine_log log;
    struct recovered recovered;
};

/* R has only its settings. Call recover_close() also after an error. ERROR_CONFLICT: the service runs.
 * ERROR_FORBIDDEN: the node has no identity, or was removed. Also the errors of node_open(). */
MUST_CHECK int recover_open(struct recovery *r, struct error *error);
void recover_close(struct recovery *r);

/* Sets r->log. The errors of engine_log_read(). */
MUST_CHECK int recover_read_log(struct recovery *r, struct error *error);

/* Prints the end of r->log, and its damage. */
void recover_describe_log(const struct recovery *r);

/* Fills ANSWERS, one for each member of the directory, and prints them. This node's stays empty. A
 * member that doesn't answer is no error. ERROR_NO_MEMORY, ERROR_IO. */
MUST_CHECK int recover_ask(const struct recovery *r, struct recover_answer *answers,
                           struct error *error);

#endif

/* former.h - the former members: those that a recovery removed from the cluster.
 *
 * Their disks may return one day. Two of them may have been a majority and would continue as the
 * old cluster. The recovered member stops them in two ways. Its tunnel answers their connections with
 * the alert that their key is revoked. And it sends them notices (notice.h), because they may not
 * know its address, or run a version that ignores the alert.
 *
 * The list is in STATE_DIR/former.json. A member stays on it after it was told, because another copy
 * of its disk may return. */
#ifndef LBSTATE_DAEMON_FORMER_H
#define LBSTATE_DAEMON_FORMER_H

#include "base/error.h"
#include "tunnel/directory.h"
#include "tunnel/tunnel.h"

/* Beyond this the oldest entries are dropped. */
#define FORMER_MAX 256

struct former {
    char name[MEMBER_NAME_MAX + 1];
    char address[MEMBER_ADDRESS_MAX + 1];
    /* Its key and its next key. Both are the same if no change of key was under way. */
    uint8_t pins[2][PIN_SIZE];
    /* The address that it has for the recovered member; "" in a list of version 0.1.0. */
    char known_address[MEMBER_ADDRESS_MAX + 1];
};

struct former_list {
    struct former *members; /* To be freed with free(). */
    size_t n_members;
};

/* Without the file the list is empty. ERROR_CORRUPT, ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int former_load(const struct state_dir *dir, struct former_list *ret_list,
                           struct error *error);

/* Replaces the file NAME in DIR. Removes it if LIST is empty. ERROR_IO, ERROR_NO_SPACE,
 * ERROR_NO_MEMORY. */
MUST_CHECK int former_save(const struct state_dir *dir, const char *name,
                           const struct former_list *list, struct error *error);

/* Adds all members of DIRECTORY except OWN_ID. ERROR_NO_MEMORY. */
MUST_CHECK int former_add(struct former_list *list, const struct directory *directory,
                          uint64_t own_id, struct error *error);

/* Drops the members whose keys DIRECTORY has: their recovery was undone by moving files. */
void former_drop_current(struct former_list *list, const struct directory *directory);

/* Returns both pins of each member, one after the other, to be freed with free(). NULL: out of
 * memory. */
uint8_t *former_pins(const struct former_list *list);

/* Notifies the members of LIST on its own thread, which changes LIST. All arguments must outlive it.
 * NULL: there are no former members, or an error was logged. */
struct former_notifier;
struct former_notifier *former_notifier_start(const struct state_dir *dir, struct tunnel *tunnel,
                                              struct former_list *list);

/* NOTIFIER may be NULL. Waits for a running request, usually half a second at most. */
void former_notifier_stop(struct former_notifier *notifier);

#endif

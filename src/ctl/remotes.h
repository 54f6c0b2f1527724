/* remotes.h - lbctl's saved remotes, and the choice between them and the socket.
 *
 * Besides the files of client/saved.h, lbctl's folder has
 *
 *     default-remote           the name that `lbctl remote switch` chose
 *     remotes/NAME.member      the address that worked last */
#ifndef LBSTATE_CTL_REMOTES_H
#define LBSTATE_CTL_REMOTES_H

#include "ctl/ctl.h"

#include <jansson.h>

/* The name of the socket, as in Incus. */
#define REMOTES_LOCAL "local"

/* Returns the name of the remote that this command would use, for free(): by --remote or --socket,
 * else by $LBSTATE_REMOTE or $LBSTATE_SOCKET, else the default. LBSTATE_INVALID: both of a pair are
 * given, or a file can't be read. */
int remotes_choose(const struct ctl *ctl, char **ret_name, struct lbstate_error *error);

/* The same for the choice of `lbctl remote switch` alone. */
int remotes_default(char **ret_name, struct lbstate_error *error);

/* Opens ctl->client for REMOTE, which has passed saved_check(), or for the socket if that is NULL.
 * PROJECT may be NULL. The errors are those of lbstate_open() and saved_open(). */
int remotes_open(struct ctl *ctl, const json_t *remote, const char *project,
                 struct lbstate_error *error);

/* Saves the member that ctl->client has gone on to, so that the next command doesn't wait for a dead
 * one. That is only a shortcut, so a folder that can't be written is no error. */
void remotes_note_member(const struct ctl *ctl);

/* Makes the next request of ctl->client begin at the next member of its remote, if it has one. */
void remotes_leave_member(const struct ctl *ctl);

/* Gives REMOTE, with which ctl->client was opened, the key that the server has shown. False: it has
 * shown none, or there is no memory; a later command then saves it. */
bool remotes_take_key(const struct ctl *ctl, json_t *remote);

/* Saves that key for ctl->remote, unless it is known. A folder that can't be written is no error. */
void remotes_note_key(const struct ctl *ctl);

/* These take a valid NAME, and have the errors of folder.h. */
bool remotes_have(const char *name);
int remotes_set_default(const char *name, struct lbstate_error *error);
int remotes_write(const char *name, const json_t *remote, struct lbstate_error *error);
int remotes_remove(const char *name, struct lbstate_error *error);

#endif

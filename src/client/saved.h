/* saved.h - reads the remotes in lbctl's folder. lbctl writes them (ctl/commands/access/remote.c).
 *
 *     client.crt, client.key   the certificate for all remotes, and its key
 *     remotes/NAME.json        {"addresses": [...], "fingerprint": "...", "project": "..."} */
#ifndef LBSTATE_CLIENT_SAVED_H
#define LBSTATE_CLIENT_SAVED_H

#include "base/buffer.h"
#include "lbstate/remote.h"

#include <jansson.h>

#define SAVED_CERTIFICATE   "client.crt"
#define SAVED_KEY           "client.key"
#define SAVED_NAME_SIZE_MAX 64
#define SAVED_FILE_SIZE_MAX ((size_t)64 * 1024)

/* Appends the path of lbctl's folder. Returns false if the environment names none. */
bool saved_append_folder(struct buffer *path);

/* LBSTATE_INVALID: NAME can't be that of a remote. */
int saved_check_name(const char *name, struct lbstate_error *error);

/* Reads the file NAME in FOLDER, which is NULL for lbctl's, without a byte order mark. *RET_TEXT is
 * for free(); NULL if there is no such file or folder. LBSTATE_INVALID: it can't be read, is too
 * large, is in UTF-16 or has a NUL. LBSTATE_NO_MEMORY. */
int saved_read_file(const char *folder, const char *name, char **ret_text,
                    struct lbstate_error *error);

/* LBSTATE_INVALID: REMOTE isn't what remotes/NAME.json may have. */
int saved_check(const json_t *remote, struct lbstate_error *error);

/* Reads and checks the remote NAME, for json_decref(). LBSTATE_INVALID, LBSTATE_NO_MEMORY. */
int saved_read(const char *folder, const char *name, json_t **ret_remote,
               struct lbstate_error *error);

/* Opens a client of REMOTE, which was checked, with the certificate in FOLDER. Doesn't use the
 * remote's project. The errors are those of lbstate_open_saved(). */
int saved_open(const char *folder, const json_t *remote, const struct lbstate_options *options,
               struct lbstate_client **ret_client, struct lbstate_error *error);

/* Returns the fingerprint of the server's key in REMOTE, which has passed saved_check(); NULL: it
 * isn't known. It is stored under that of the certificate, so it lapses when any release of lbctl pins
 * another one. */
const char *saved_key(const json_t *remote);

/* KEY is that of the certificate which REMOTE pins. False: out of memory. */
bool saved_set_key(json_t *remote, const char *key);

#endif

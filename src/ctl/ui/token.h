/* token.h - the token of `lbctl ui`: a new one for each run, or one that is kept in lbctl's folder as
 *
 *     ui/REMOTE-PORT.token     For a socket, REMOTE is "local-" and a hash of its path. */
#ifndef LBSTATE_CTL_UI_TOKEN_H
#define LBSTATE_CTL_UI_TOKEN_H

#include "ctl/ui/gate.h"
#include "lbstate/lbstate.h"

/* Sets GATE's token. If GATE keeps it, that is the one of its port and its remote, or else SOCKET, and
 * the first call stores it. The caller listens on the port, so no other lbctl writes that file.
 *
 * LBSTATE_REFUSED: there are no random bytes, or the file has no token, or others have access to it.
 * Also the errors of folder_write() and saved_read_file(). */
int token_choose(struct gate *gate, const char *socket, struct lbstate_error *error);

#endif

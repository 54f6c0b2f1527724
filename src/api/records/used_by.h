/* used_by.h - the list used_by of an object: the URLs of the objects that use it. */
#ifndef LBSTATE_API_USED_BY_H
#define LBSTATE_API_USED_BY_H

#include "base/json_writer.h"
#include "records/networks/networks.h"

void used_by_to_json(struct json_writer *w, const struct store_user *users, size_t n_users);

#endif

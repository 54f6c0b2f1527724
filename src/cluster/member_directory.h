/* member_directory.h - makes the member directory from the records of members and tokens. */
#ifndef LBSTATE_CLUSTER_MEMBER_DIRECTORY_H
#define LBSTATE_CLUSTER_MEMBER_DIRECTORY_H

#include "records/cluster/members.h"
#include "tunnel/directory.h"

/* REQUEST has the outputs of store_member_get_all(). The directory also has tokens that were used
 * or have expired, so that a node with one of them reaches the leader and learns why it is refused.
 * ERROR_CORRUPT: a record is invalid. */
MUST_CHECK int member_directory_new(const struct store_member_request *request,
                                    struct directory **ret_directory, struct error *error);

#endif

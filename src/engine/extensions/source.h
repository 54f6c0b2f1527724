/* source.h - the record that names the member from whose snapshot this node has its database.
 *
 * Such a copy equals the sender's even if that one is damaged, so it is no second witness for it
 * (cluster/copy_status.h). The daemon forgets the source when another member's copy agrees. The
 * record has the format of flushed.h, and is in the same file. */
#ifndef LBSTATE_ENGINE_SOURCE_H
#define LBSTATE_ENGINE_SOURCE_H

#define ENGINE_SOURCE_OFFSET 96

#endif

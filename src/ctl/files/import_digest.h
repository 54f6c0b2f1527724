/* import_digest.h - hashes that tell whether two records are the same. They aren't cryptographic:
 * the daemon still refuses what a collision hides. */
#ifndef LBSTATE_CTL_IMPORT_DIGEST_H
#define LBSTATE_CTL_IMPORT_DIGEST_H

#include <jansson.h>
#include <stdint.h>

/* Continues DIGEST, which is 0 at first, with TEXT. */
uint64_t digest_text(uint64_t digest, const char *text);

/* The same for an IP address in any spelling. Other text counts as it is. */
uint64_t digest_address(uint64_t digest, const char *address);

/* Hashes VALUE, the member KEY of a record; "" for the whole record. These make no difference: the
 * order of members, members that are empty or have their default, the spelling of addresses and
 * ports, and blanks around a description. An empty value gives 0. */
uint64_t digest_value(const char *key, const json_t *value);

#endif

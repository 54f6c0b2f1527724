/* convert_text.h - what the fuzzers of src/convert share. They touch no file and no resolver. */
#ifndef LBSTATE_TEST_FUZZ_CONVERT_TEXT_H
#define LBSTATE_TEST_FUZZ_CONVERT_TEXT_H

#include <stddef.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Converts HEAD and DATA as one file, with and without accepted losses, and aborts if an invariant
 * fails. VIP is that of --vip, or NULL. */
void convert_text(const char *head, const char *vip, const uint8_t *data, size_t size);

#endif

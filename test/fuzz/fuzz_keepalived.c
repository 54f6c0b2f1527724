/* Converts the input as keepalived.conf. */
#include "test/fuzz/convert_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    convert_text("global_defs {}\n", NULL, data, size);
    return 0;
}

/* Converts the input as haproxy.cfg. */
#include "test/fuzz/convert_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    convert_text("global\n", "192.0.2.80", data, size);
    return 0;
}

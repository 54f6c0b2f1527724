#include "store/change_packing.h"

#include <assert.h>
#include <limits.h>
#include <lz4.h>
#include <pthread.h>
#include <string.h>

/* A single entry is too short to compress by itself. This text is part of the stored format: every
 * later release must decode with exactly these bytes, also if records get other fields. */
static const char dictionary[] =
    "{\"type\":\"lifecycle\",\"timestamp\":\"2027-01-01T00:00:00.000000Z\",\"metadata\":{"
    "\"action\":\"network-load-balancer-created\",\"source\":\"/1.0/networks/"
    "network-forward-deleted\",\"source\":\"/1.0/networks/"
    "network-load-balancer-updated\",\"source\":\"/1.0/networks//forwards//load-balancers/"
    "\",\"requestor\":{\"username\":\"root\",\"protocol\":\"unix\",\"address\":\"@\"}},"
    "\"location\":\"none\",\"project\":\"default\"}\n"
    "{\"listen_address\":\"\",\"description\":\"\",\"config\":{\"healthcheck\":\"true\","
    "\"healthcheck.failure_count\":\"3\",\"healthcheck.interval\":\"10\","
    "\"healthcheck.success_count\":\"3\",\"healthcheck.timeout\":\"30\",\"user.\"},"
    "\"backends\":[{\"name\":\"\",\"description\":\"\",\"target_port\":\"80\","
    "\"target_address\":\"\",\"weight\":1,\"state\":\"active\"},{\"name\":\""
    "\",\"weight\":1,\"state\":\"active\"}],\"ports\":[{\"description\":\"\",\"protocol\":\"tcp\","
    "\"listen_port\":\"80\",\"target_backend\":[\"\"]},{\"description\":\"\",\"protocol\":\"udp\","
    "\"listen_port\":\"443\",\"target_port\":\"\",\"snat\":false}],\"revision\":";

/* A stream that has the dictionary. Each entry begins with a copy of it. */
static LZ4_stream_t loaded;
static pthread_once_t once = PTHREAD_ONCE_INIT;

static void load_dictionary(void)
{
    LZ4_initStream(&loaded, sizeof loaded);
    LZ4_loadDict(&loaded, dictionary, sizeof dictionary - 1);
}

void change_pack(struct buffer *out, const char *first, size_t first_size, const char *second,
                 size_t second_size)
{
    const size_t size = first_size + second_size;
    const size_t bound = LZ4_COMPRESSBOUND(size);
    LZ4_stream_t stream;
    char *packed;
    char *input;
    int packed_size;

    assert(size <= (size_t)1 << 30);
    /* The input lies behind the room for the result. */
    packed = buffer_reserve(out, bound + size);
    if (packed == NULL) {
        return;
    }
    input = packed + bound;
    if (first_size > 0) {
        memcpy(input, first, first_size);
    }
    memcpy(input + first_size, second, second_size);
    pthread_once(&once, load_dictionary);
    stream = loaded;
    packed_size = LZ4_compress_fast_continue(&stream, input, packed, (int)size, (int)bound, 1);
    assert(packed_size > 0);
    out->size += (size_t)packed_size;
}

bool change_unpack(const char *packed, size_t packed_size, char *out, size_t size)
{
    return packed_size <= INT_MAX && size <= INT_MAX &&
           LZ4_decompress_safe_usingDict(packed, out, (int)packed_size, (int)size, dictionary,
                                         sizeof dictionary - 1) == (int)size;
}

#include "base/crc32.h"

#include <endian.h>
#include <pthread.h>
#include <string.h>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

#define POLYNOMIAL UINT32_C(0x04c11db7)

/* Eight bytes are processed at a time: tables[i] has the contribution of a byte that is followed by
 * i bytes. */
#define N_TABLES 8

static uint32_t tables[N_TABLES][256];
static pthread_once_t once = PTHREAD_ONCE_INIT;

static void fill_tables(void)
{
    for (uint32_t byte = 0; byte < 256; byte++) {
        uint32_t crc = byte << 24;

        for (int bit = 0; bit < 8; bit++) {
            crc = (crc << 1) ^ ((crc >> 31) * POLYNOMIAL);
        }
        tables[0][byte] = crc;
    }
    for (int i = 1; i < N_TABLES; i++) {
        for (uint32_t byte = 0; byte < 256; byte++) {
            uint32_t crc = tables[i - 1][byte];

            tables[i][byte] = (crc << 8) ^ tables[0][crc >> 24];
        }
    }
}

static uint32_t add_by_tables(uint32_t crc, const uint8_t *bytes, size_t size)
{
    for (; size >= 8; size -= 8, bytes += 8) {
        uint32_t high;
        uint32_t low;

        memcpy(&high, bytes, sizeof high);
        memcpy(&low, bytes + 4, sizeof low);
        high = be32toh(high) ^ crc;
        low = be32toh(low);
        crc = tables[7][high >> 24] ^ tables[6][(high >> 16) & 0xff] ^
              tables[5][(high >> 8) & 0xff] ^ tables[4][high & 0xff] ^ tables[3][low >> 24] ^
              tables[2][(low >> 16) & 0xff] ^ tables[1][(low >> 8) & 0xff] ^ tables[0][low & 0xff];
    }
    for (; size > 0; size--, bytes++) {
        crc = (crc << 8) ^ tables[0][(crc >> 24) ^ *bytes];
    }
    return crc;
}

#if defined(__x86_64__)

/* Carry-less multiplication is ten times as fast as the tables. Multiplying 128 bits by x^N modulo
 * the polynomial moves them N bits ahead, where they are added to the data. */
#define BLOCK_SIZE 64
#define N_LANES    4
#define CARRY_LESS __attribute__((target("pclmul,ssse3")))

/* x^512 and x^576 modulo the polynomial: they move the two halves of a lane by one block. */
#define X_512 0xe6228b11
#define X_576 0x8833794c

/* Turns 16 bytes, highest bit first, into a number, or back. */
CARRY_LESS static __m128i reverse(__m128i lane)
{
    return _mm_shuffle_epi8(lane,
                            _mm_set_epi8(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15));
}

CARRY_LESS static __m128i load_lane(const uint8_t *bytes)
{
    __m128i lane;

    memcpy(&lane, bytes, sizeof lane);
    return reverse(lane);
}

/* Folds N_BLOCKS blocks into one with the same checksum. */
CARRY_LESS static uint32_t add_blocks(uint32_t crc, const uint8_t *bytes, size_t n_blocks)
{
    const __m128i factors = _mm_set_epi64x(X_576, X_512);
    __m128i lanes[N_LANES];

    for (size_t i = 0; i < N_LANES; i++) {
        lanes[i] = load_lane(bytes + 16 * i);
    }
    lanes[0] = _mm_xor_si128(lanes[0], _mm_set_epi32((int)crc, 0, 0, 0));
    while (--n_blocks > 0) {
        bytes += BLOCK_SIZE;
        for (size_t i = 0; i < N_LANES; i++) {
            __m128i moved = _mm_xor_si128(_mm_clmulepi64_si128(lanes[i], factors, 0x00),
                                          _mm_clmulepi64_si128(lanes[i], factors, 0x11));

            lanes[i] = _mm_xor_si128(moved, load_lane(bytes + 16 * i));
        }
    }
    for (size_t i = 0; i < N_LANES; i++) {
        lanes[i] = reverse(lanes[i]);
    }
    return add_by_tables(0, (const uint8_t *)lanes, sizeof lanes);
}

#endif

uint32_t crc32_add(uint32_t crc, const void *data, size_t size)
{
    const uint8_t *bytes = data;

    pthread_once(&once, fill_tables);
#if defined(__x86_64__)
    if (size / BLOCK_SIZE >= 2 && __builtin_cpu_supports("pclmul") &&
        __builtin_cpu_supports("ssse3")) {
        crc = add_blocks(crc, bytes, size / BLOCK_SIZE);
        bytes += size - size % BLOCK_SIZE;
        size %= BLOCK_SIZE;
    }
#endif
    return add_by_tables(crc, bytes, size);
}

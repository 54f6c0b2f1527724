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
#define LANE_SIZE  16
#define N_LANES    4
#define BLOCK_SIZE (N_LANES * LANE_SIZE)
#define CARRY_LESS __attribute__((target("pclmul,ssse3")))
#define WIDE       __attribute__((target("vpclmulqdq,avx2")))

/* Few blocks gain little by wide instructions. So each processor runs both loops, and tests them. */
#define WIDE_BLOCKS_MIN 16

/* x^(N+64) and x^N modulo the polynomial: they move the two halves of a lane by N bits. */
#define BY_LANE  _mm_set_epi64x(0xc5b9cd4c, 0xe8a45605)
#define BY_BLOCK _mm_set_epi64x(0x8833794c, 0xe6228b11)

/* Turns 16 bytes, highest bit first, into a number, or back. */
#define REVERSAL _mm_set_epi8(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15)

CARRY_LESS static __m128i load_lane(const uint8_t *bytes)
{
    __m128i lane;

    memcpy(&lane, bytes, sizeof lane);
    return _mm_shuffle_epi8(lane, REVERSAL);
}

CARRY_LESS static __m128i fold(__m128i lane, __m128i factors, __m128i next)
{
    return _mm_clmulepi64_si128(lane, factors, 0x00) ^ _mm_clmulepi64_si128(lane, factors, 0x11) ^
           next;
}

/* Folds LANES into the N_BLOCKS blocks that follow them. */
CARRY_LESS static void fold_blocks(__m128i lanes[N_LANES], const uint8_t *bytes, size_t n_blocks)
{
    for (; n_blocks > 0; n_blocks--, bytes += BLOCK_SIZE) {
        for (size_t i = 0; i < N_LANES; i++) {
            lanes[i] = fold(lanes[i], BY_BLOCK, load_lane(bytes + LANE_SIZE * i));
        }
    }
}

WIDE static __m256i fold_pair(__m256i pair, const uint8_t *bytes)
{
    const __m256i factors = _mm256_broadcastsi128_si256(BY_BLOCK);
    __m256i next;

    memcpy(&next, bytes, sizeof next);
    return _mm256_clmulepi64_epi128(pair, factors, 0x00) ^
           _mm256_clmulepi64_epi128(pair, factors, 0x11) ^
           _mm256_shuffle_epi8(next, _mm256_broadcastsi128_si256(REVERSAL));
}

/* As fold_blocks(), with two lanes in each instruction. */
WIDE static void fold_blocks_wide(__m128i lanes[N_LANES], const uint8_t *bytes, size_t n_blocks)
{
    __m256i first = _mm256_set_m128i(lanes[1], lanes[0]);
    __m256i second = _mm256_set_m128i(lanes[3], lanes[2]);

    for (; n_blocks > 0; n_blocks--, bytes += BLOCK_SIZE) {
        first = fold_pair(first, bytes);
        second = fold_pair(second, bytes + sizeof first);
    }
    memcpy(&lanes[0], &first, sizeof first);
    memcpy(&lanes[2], &second, sizeof second);
}

/* Folds N_BLOCKS blocks into one lane with the same checksum. */
CARRY_LESS static uint32_t add_blocks(uint32_t crc, const uint8_t *bytes, size_t n_blocks)
{
    __m128i lanes[N_LANES];
    __m128i last;

    for (size_t i = 0; i < N_LANES; i++) {
        lanes[i] = load_lane(bytes + LANE_SIZE * i);
    }
    lanes[0] ^= _mm_set_epi32((int)crc, 0, 0, 0);
    if (n_blocks >= WIDE_BLOCKS_MIN && __builtin_cpu_supports("vpclmulqdq") &&
        __builtin_cpu_supports("avx2")) {
        fold_blocks_wide(lanes, bytes + BLOCK_SIZE, n_blocks - 1);
    } else {
        fold_blocks(lanes, bytes + BLOCK_SIZE, n_blocks - 1);
    }
    last = lanes[0];
    for (size_t i = 1; i < N_LANES; i++) {
        last = fold(last, BY_LANE, lanes[i]);
    }
    last = _mm_shuffle_epi8(last, REVERSAL);
    return add_by_tables(0, (const uint8_t *)&last, sizeof last);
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

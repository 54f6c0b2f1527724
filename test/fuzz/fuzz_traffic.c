/* Reads the input as what strangers send to lbtrafficd: an Ethernet frame. The answer to a request
 * must be a valid claim of its address. */
#include "traffic/link/frame.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK(CONDITION)                                                                           \
    do {                                                                                           \
        if (!(CONDITION)) {                                                                        \
            fprintf(stderr, "%s:%d: %s does not hold\n", __FILE__, __LINE__, #CONDITION);          \
            abort();                                                                               \
        }                                                                                          \
    } while (0)

#define AT_IPV6_SOURCE 22
#define AT_ICMP        54
#define AT_CHECKSUM    56

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_frame(const uint8_t *data, size_t size)
{
    static const struct mac own = {{2, 0, 0, 0, 0, 1}};
    uint8_t written[FRAME_SIZE_MAX];
    struct frame request;
    struct frame answer;

    if (frame_parse_echo(data, size, &(struct ip){.family = 4}, &answer)) {
        CHECK(answer.kind == FRAME_ECHO_REPLY);
    }
    if (!frame_parse(data, size, &request) || request.kind >= FRAME_CLAIM) {
        return;
    }
    answer = frame_answer(&request, &own);
    CHECK(frame_parse(written, frame_write(&answer, written), &answer));
    CHECK(answer.kind == FRAME_CLAIM);
    CHECK(ip_compare(&answer.address, &request.address) == 0);
    CHECK(memcmp(&answer.sender, &own, sizeof own) == 0);
    CHECK(!answer.is_unicast || memcmp(&answer.receiver, &request.sender, sizeof own) == 0);
}

/* Few changed frames would get past the checksum of ICMPv6. */
static void read_with_right_checksum(const uint8_t *data, size_t size)
{
    size_t sum = size - AT_ICMP + 58;
    uint8_t *copy = malloc(size);

    CHECK(copy != NULL);
    memcpy(copy, data, size);
    memset(copy + AT_CHECKSUM, 0, 2);
    for (size_t at = AT_IPV6_SOURCE; at < size; at++) {
        sum += (size_t)copy[at] << (at % 2 == 0 ? 8 : 0);
    }
    sum = 0xffff - sum % 0xffff;
    copy[AT_CHECKSUM] = (uint8_t)(sum >> 8);
    copy[AT_CHECKSUM + 1] = (uint8_t)sum;
    read_frame(copy, size);
    free(copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    read_frame(data, size);
    if (size >= AT_CHECKSUM + 2) {
        read_with_right_checksum(data, size);
    }
    return 0;
}

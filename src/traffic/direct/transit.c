#include "traffic/direct/transit.h"

#include "traffic/kernel/sets.h"

#include <string.h>
#include <sys/param.h>

struct reader {
    void (*visit)(void *data, const struct lost_answer *lost);
    void *data;
};

static void read_element(void *data, const struct raw_element *element)
{
    const struct reader *reader = data;
    struct lost_answer lost = {.address.family = element->family,
                               .age_ms = TRANSIT_MEMORY_MS -
                                         (uint32_t)MIN(element->left_ms, TRANSIT_MEMORY_MS)};

    if (element->key_size == (element->family == 4 ? 4U : 16U) &&
        element->value_size == sizeof lost.interface) {
        memcpy(lost.address.bytes, element->key, element->key_size);
        memcpy(&lost.interface, element->value, sizeof lost.interface);
        reader->visit(reader->data, &lost);
    }
}

int transit_read(struct mnl_socket *socket,
                 void (*visit)(void *data, const struct lost_answer *lost), void *data,
                 struct error *error)
{
    return sets_read_raw(socket, false, "transit_lost", read_element, &(struct reader){visit, data},
                         error);
}

#include "bench/load.h"

#include <string.h>

const struct protocol *protocol_find(const char *name)
{
    static const struct protocol *const protocols[] = {&protocol_lbstate, &protocol_etcd,
                                                       &protocol_ovsdb};

    for (size_t i = 0; i < sizeof protocols / sizeof *protocols; i++) {
        if (strcmp(name, protocols[i]->name) == 0) {
            return protocols[i];
        }
    }
    return NULL;
}

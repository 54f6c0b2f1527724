#include "traffic/output/host_counts.h"

#include "entity/rpc_body.mapper.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/model/plan/diversion.h"
#include "traffic/output/tally.h"

#include <stdlib.h>
#include <string.h>

/* A page ends at the next listen address after this size, well below lbstated's limit of 1 MiB. */
#define PAGE_SIZE_MAX (256 * 1024)

/* Compares addresses by their bytes, which is how struct counts is sorted. */
static int compare(const struct ip *a, const struct ip *b)
{
    return memcmp(a, b, sizeof *a);
}

static bool is_listed(const struct vips *vips, const struct ip *address, const char *project)
{
    const struct catalog_record *record = catalog_find(&vips->catalog, address, NULL);
    const struct vip *vip = vips_find(vips, address);

    return record != NULL && vip != NULL && vip_attracts(vip) &&
           (project[0] == '\0' || strcmp(record->project, project) == 0);
}

/* Sums the counts that have the listen address and target of count I. Returns the next index. */
static size_t add_up(const struct counts *counts, size_t i, struct count *ret_sum)
{
    *ret_sum = (struct count){.key = counts->all[i].key};
    for (; i < counts->n && compare(&counts->all[i].key.address, &ret_sum->key.address) == 0 &&
           compare(&counts->all[i].key.target, &ret_sum->key.target) == 0;
         i++) {
        if (counts->all[i].key.set == SET_SENT_PORTS || counts->all[i].key.set == SET_SENT_HOSTS) {
            ret_sum->n_open += counts->all[i].n_open;
            ret_sum->n_total += counts->all[i].n_total;
        }
    }
    return i;
}

static void write_row(struct json_writer *w, const struct count *sum)
{
    json_write_array_begin(w);
    json_write_string(w, IP_TEXT(&sum->key.address));
    json_write_string(w, IP_TEXT(&sum->key.target));
    json_write_integer(w, (int64_t)sum->n_open);
    json_write_integer(w, (int64_t)sum->n_total);
    json_write_array_end(w);
}

/* Writes nothing if ADDRESS, which is listed, has no diverted backend. */
static void write_diverted(struct json_writer *w, const struct vips *vips,
                           const struct counts *counts, const struct ip *address)
{
    const struct catalog_record *record = catalog_find(&vips->catalog, address, NULL);
    const struct vip *vip = vips_find(vips, address);
    struct tally *tallies;

    if (record->service == NULL || vip->plan == NULL || !diversion_is_active(vip->plan)) {
        return;
    }
    tallies = tally_backends(vip, record, counts);
    json_write_key(w, IP_TEXT(address));
    json_write_array_begin(w);
    for (size_t i = 0; i < record->n_backends; i++) {
        if (tallies[i].is_diverted) {
            json_write_string(w, record->backends[i].name);
        }
    }
    json_write_array_end(w);
    free(tallies);
}

void host_counts_write(struct json_writer *w, const struct vips *vips, const struct counts *counts,
                       const char *project, const struct ip *first)
{
    char next[IP_TEXT_SIZE] = "";
    struct ip last = {0};
    struct ip end = {0}; /* NEXT as an address. */
    const struct rpc_connections page = {
        .revision = vips->catalog.revision, .read_ms = (int64_t)counts->read_ms, .next = next};

    json_write_key(w, "connections");
    json_write_array_begin(w);
    for (size_t i = 0; i < counts->n && next[0] == '\0';) {
        struct count sum;

        i = add_up(counts, i, &sum);
        if (sum.n_open + sum.n_total == 0 || compare(&sum.key.address, first) < 0 ||
            !is_listed(vips, &sum.key.address, project)) {
            continue;
        }
        if (w->buffer->size >= PAGE_SIZE_MAX && compare(&sum.key.address, &last) != 0) {
            end = sum.key.address;
            ip_format(&end, next);
        } else {
            write_row(w, &sum);
            last = sum.key.address;
        }
    }
    json_write_array_end(w);
    json_write_key(w, "diverted");
    json_write_object_begin(w);
    for (size_t i = 0; i < counts->n; i++) {
        const struct element *key = &counts->all[i].key;

        if (key->set == SET_CONNECTIONS && compare(&key->address, first) >= 0 &&
            (next[0] == '\0' || compare(&key->address, &end) < 0) &&
            is_listed(vips, &key->address, project)) {
            write_diverted(w, vips, counts, &key->address);
        }
    }
    json_write_object_end(w);
    json_type_write_members(w, &rpc_connections_json, &page);
}

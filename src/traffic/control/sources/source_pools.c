#include "traffic/control/sources/source_pools.h"

#include "base/xalloc.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/sources/source_probes.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum source_state {
    SOURCE_IDLE,
    SOURCE_YIELDED,  /* Lost to another daemon. Claimed again when the VIP is next announced. */
    SOURCE_CHECKING, /* Address conflict detection hasn't found the address free yet. */
    SOURCE_CLAIMED,  /* The node answers for the address on the link, and watches for conflicts. */
    SOURCE_OFFERED,  /* The node offers the address to its BGP daemon. */
};

struct pool_address {
    struct hash_entry entry; /* In the table of struct source_pools. */
    struct queue link;
    struct vip *vip;
    struct ip address;
    enum source_state state;
    bool is_used; /* New connections get the address as their source. */
};

/* It stays when the record loses its pool, because the plan needs to know that it had one. */
struct vip_source_pool {
    struct queue addresses;
    struct source_probes *probes; /* NULL: no pool address was held in this record version. */
    int64_t version;
    struct source_pool_use use; /* The addresses held and used, as of VERSION of the record. */
    bool was_announced;         /* The VIP has been announced since the last update. */
};

struct source_pools {
    struct hash_table addresses; /* Of struct pool_address: those of all pools. */
};

struct source_pools *source_pools_new(void)
{
    return xcalloc(1, sizeof(struct source_pools));
}

void source_pools_free(struct source_pools *pools)
{
    if (pools != NULL) {
        hash_table_close(&pools->addresses);
        free(pools);
    }
}

static struct pool_address *find(const struct vips *vips, const struct ip *address)
{
    return hash_table_object(
        hash_table_find(&vips->source_pools->addresses, address, sizeof *address),
        struct pool_address, entry);
}

static void prepare(struct vip *vip)
{
    if (vip->source_pool == NULL) {
        vip->source_pool = xcalloc(1, sizeof *vip->source_pool);
        queue_init(&vip->source_pool->addresses);
    }
}

static struct pool_address *add(struct vip *vip, const struct ip *address)
{
    struct pool_address *source = xcalloc(1, sizeof *source);

    prepare(vip);
    source->vip = vip;
    source->address = *address;
    queue_push(&vip->source_pool->addresses, &source->link);
    hash_table_add(&vip->vips->source_pools->addresses, &source->entry, &source->address,
                   sizeof *address);
    return source;
}

static void destroy(struct pool_address *source)
{
    hash_table_remove(&source->vip->vips->source_pools->addresses, &source->entry);
    queue_remove(&source->link);
    free(source);
}

static void offer(const struct pool_address *source, enum offer_rank rank)
{
    offers_set(source->vip->vips->advertisements->offers,
               &(struct exported_address){ip_host_subnet(&source->address), rank});
}

static void release(struct pool_address *source)
{
    struct link *link = source->vip->vips->link;

    if (source->state == SOURCE_OFFERED) {
        offer(source, OFFER_NONE);
    }
    if (source->state == SOURCE_CLAIMED) {
        link_release(link, &source->address);
    }
    if (source->state == SOURCE_CLAIMED || source->state == SOURCE_CHECKING) {
        link_stop_acd(link, &source->address);
    }
    source->state = SOURCE_IDLE;
    source->is_used = false;
}

static bool pool_has(const struct service *service, const struct ip *address)
{
    return service != NULL && service_find_source(service, address) != NULL;
}

static void drop_former(struct vip *vip, const struct service *service)
{
    QUEUE_FOR_EACH_SAFE(struct pool_address, source, &vip->source_pool->addresses, link) {
        if (!pool_has(service, &source->address)) {
            release(source);
            destroy(source);
        }
    }
}

/* Returns the entry of ADDRESS in VIP's pool, and adds it if needed, even if a VIP whose record no
 * longer lists ADDRESS still has it. NULL: ADDRESS is a VIP, or is in another record's pool. */
static struct pool_address *take(struct vip *vip, const struct ip *address)
{
    struct pool_address *source = find(vip->vips, address);

    if (source != NULL && source->vip != vip) {
        const struct catalog_record *record =
            catalog_find(&vip->vips->catalog, &source->vip->address, NULL);

        if (record != NULL && pool_has(record->service, address)) {
            return NULL;
        }
        release(source);
        destroy(source);
        source = NULL;
    }
    source = source != NULL ? source : add(vip, address);
    return vips_find(vip->vips, address) == NULL ? source : NULL;
}

/* Describes a fault of ADDRESS in FINDING, unless that already has an earlier fault. */
static void note(struct finding_text *finding, enum finding_code code, const struct ip *address,
                 struct finding_fields fields)
{
    if (finding->code == CODE_NONE) {
        fields.source = address;
        finding_describe(code, &fields, finding);
    }
}

static void note_ban(struct finding_text *finding, const struct ip *address, const char *reason)
{
    note(finding, CODE_SOURCE_ADDRESS_UNUSABLE, address, (struct finding_fields){.reason = reason});
}

/* Claims SOURCE on the link once conflict detection finds it free. Unlike for a VIP, the detection
 * runs whenever this node takes the address over, because its delay holds up no client. */
static void claim(struct pool_address *source, const struct source_pool_facts *facts,
                  struct finding_text *finding)
{
    const struct vip *vip = source->vip;
    const struct route *route = facts->route;
    struct link *link = vip->vips->link;
    struct link_report report;

    link_start_acd(link, &source->address, route->parent, true);
    link_inspect(link, &source->address, &report);
    if (report.is_free && report.conflict[0] == '\0' && report.interface[0] != '\0') {
        link_hold(
            link, &source->address, route->parent,
            (struct claim_terms){.is_stand_in = !vip->is_assigned, .is_pulled = facts->is_pulled});
        source->state = SOURCE_CLAIMED;
        return;
    }
    if (source->state == SOURCE_CLAIMED) {
        link_release(link, &source->address);
    }
    source->state = SOURCE_CHECKING;
    if (report.conflict[0] != '\0') {
        note(finding, CODE_SOURCE_ADDRESS_IN_USE, &source->address,
             (struct finding_fields){.mac = report.conflict});
    } else if (report.interface[0] == '\0') {
        note_ban(finding, &source->address, "No working interface of this node has its subnet");
    }
}

/* Announces SOURCE whenever its VIP is announced: the neighbours' caches may be wrong for both. */
static void update_on_link(struct pool_address *source, const struct source_pool_facts *facts,
                           struct finding_text *finding)
{
    const struct vip *vip = source->vip;
    const bool was_announced = vip->source_pool->was_announced;

    if (source->state == SOURCE_OFFERED || (source->state == SOURCE_YIELDED && was_announced)) {
        release(source);
    }
    if (source->state == SOURCE_CLAIMED && was_announced) {
        link_repeat(vip->vips->link, &source->address);
    }
    if (source->state != SOURCE_YIELDED &&
        (source->state != SOURCE_IDLE || vip->state != VIP_UNVERIFIED)) {
        claim(source, facts, finding);
    }
}

/* Offers SOURCE to BGP with the RANK of its VIP, so that routers send both to the same node.
 * Changes no offer while this node doesn't know its member id yet. */
static void update_bgp(struct pool_address *source, enum offer_rank rank,
                       struct finding_text *finding)
{
    const struct vip *vip = source->vip;
    const struct ip_subnet host = ip_host_subnet(&source->address);

    if (source->state != SOURCE_OFFERED) {
        release(source);
    }
    if (link_locate(vip->vips->link, &host, "") != NULL) {
        release(source);
        note_ban(finding, &source->address,
                 "It is in a subnet of this node, whose machines don't ask the router for it");
    } else if (vip->vips->member_id != 0) {
        offer(source, MAX(rank, OFFER_STANDBY));
        source->state = SOURCE_OFFERED;
    }
}

/* Claims, offers or releases each pool address. Returns a bit for each that the node holds now. */
static uint16_t update_addresses(struct vip *vip, const struct source_pool_facts *facts,
                                 struct finding_text *finding)
{
    const struct service_source_pool *pool = &vip->health->service->source_pool;
    const bool is_bgp = vip->is_bgp;
    const bool is_wanted =
        facts->route != NULL && (is_bgp ? vip->is_assigned && vip->is_held : vip_is_answered(vip));
    uint16_t held = 0;

    for (size_t i = 0; i < pool->n; i++) {
        struct pool_address *source = take(vip, &pool->addresses[i]);
        const char *ban = source == NULL ? "Another record has it, too" : facts->bans[i];

        if (is_wanted && ban != NULL) {
            note_ban(finding, &pool->addresses[i], ban);
        }
        if (source == NULL) {
            continue;
        }
        if (!is_wanted || ban != NULL) {
            release(source);
        } else if (is_bgp) {
            update_bgp(source, facts->rank, finding);
        } else {
            update_on_link(source, facts, finding);
        }
        if (source->state == SOURCE_CLAIMED || source->state == SOURCE_OFFERED) {
            held |= (uint16_t)(1U << i);
        } else {
            source->is_used = false;
        }
    }
    vip->source_pool->was_announced = false;
    return held;
}

static void update_probes(struct vip *vip)
{
    struct vip_source_pool *own = vip->source_pool;
    const struct health *health = vip->health;
    struct source_probes *before = own->probes;

    if (own->version != health->version) {
        own->version = health->version;
        own->probes = NULL;
    }
    if (own->probes == NULL && own->use.held != 0) {
        own->probes = source_probes_new(health->service, vip->vips->prober, vips_on_changed, vip);
    }
    if (own->probes != NULL) {
        source_probes_update(own->probes, health, own->use.held);
    }
    /* Free the old probes last, so that the prober keeps the results that the new probes share. */
    if (own->probes != before) {
        source_probes_free(before);
    }
}

static struct finding_fields name_target(const struct source_judgement *judgement)
{
    return (struct finding_fields){.backend = &judgement->target->address,
                                   .protocol = ip_protocol_name(judgement->target->protocol),
                                   .port_number = judgement->target->first,
                                   .reason = judgement->gap};
}

/* Returns a bit for each pool address to use for SNAT. While an address' probes have no clear
 * result, the address stays used or unused as before. */
static uint16_t choose_used(struct vip *vip, struct finding_text *finding)
{
    const struct service_source_pool *pool = &vip->health->service->source_pool;
    struct finding_text unproven = {.code = CODE_NONE};
    uint16_t used = 0;

    for (size_t i = 0; i < pool->n; i++) {
        struct pool_address *source = find(vip->vips, &pool->addresses[i]);
        struct source_judgement judgement;

        if ((vip->source_pool->use.held & 1U << i) == 0) {
            continue;
        }
        judgement = source_probes_judge(vip->source_pool->probes, vip->health, i);
        if (judgement.verdict != SOURCE_UNDECIDED) {
            source->is_used = judgement.verdict == SOURCE_ADMITTED;
        }
        if (judgement.verdict == SOURCE_REFUSED) {
            note(finding, CODE_BACKEND_REFUSES_SOURCE, &source->address, name_target(&judgement));
        } else if (source->is_used && judgement.target != NULL) {
            note(&unproven, CODE_SOURCE_POOL_UNPROVEN, &source->address, name_target(&judgement));
        }
        used |= (uint16_t)((unsigned)source->is_used << i);
    }
    if (finding->code == CODE_NONE) {
        *finding = unproven;
    }
    return used;
}

void source_pools_remove(struct vip *vip)
{
    if (vip->source_pool != NULL) {
        QUEUE_FOR_EACH_SAFE(struct pool_address, source, &vip->source_pool->addresses, link) {
            destroy(source);
        }
        source_probes_free(vip->source_pool->probes);
        free(vip->source_pool);
        vip->source_pool = NULL;
    }
}

struct source_pool_use source_pools_get_use(const struct vip *vip)
{
    const struct vip_source_pool *own = vip->source_pool;

    if (vip->health->service->source_pool.n == 0) {
        return (struct source_pool_use){.was_unset = own != NULL};
    }
    return own != NULL && own->version == vip->health->version ? own->use
                                                               : (struct source_pool_use){0};
}

static void update_pool(struct vip *vip, const struct source_pool_facts *facts)
{
    struct finding_text finding = {.code = CODE_NONE};
    struct source_pool_use *use;

    prepare(vip);
    use = &vip->source_pool->use;
    use->held = update_addresses(vip, facts, &finding);
    use->is_elsewhere = vip->is_bgp && !vip->is_assigned;
    update_probes(vip);
    use->used = choose_used(vip, &finding);
    if (memcmp(use, &vip->plan->node.source_pool, sizeof *use) != 0) {
        vips_mark(vip);
    }
    findings_put(vip->findings, OWNER_SOURCE_POOLS, &finding);
}

void source_pools_update(struct vip *vip, const struct source_pool_facts *facts)
{
    const struct service *service = vip->health == NULL ? NULL : vip->health->service;

    if (vip->source_pool != NULL) {
        drop_former(vip, service);
    }
    if (service != NULL && service->source_pool.n > 0) {
        update_pool(vip, facts);
    } else if (vip->source_pool != NULL) {
        source_probes_free(vip->source_pool->probes);
        *vip->source_pool = (struct vip_source_pool){0};
        queue_init(&vip->source_pool->addresses);
        findings_clear(vip->findings, OWNER_SOURCE_POOLS);
    }
}

void source_pools_release(struct vip *vip)
{
    if (vip->source_pool == NULL) {
        return;
    }
    QUEUE_FOR_EACH(struct pool_address, source, &vip->source_pool->addresses, link) {
        release(source);
    }
}

void source_pools_give_up(struct vips *vips, const struct ip *address)
{
    struct pool_address *source = find(vips, address);

    if (source != NULL) {
        release(source);
        vips_mark(source->vip);
    }
}

struct vip *source_pools_find_owner(const struct vips *vips, const struct ip *address)
{
    const struct pool_address *source = find(vips, address);

    return source == NULL ? NULL : source->vip;
}

void source_pools_adopt(struct vip *vip, const struct ip *address)
{
    if (find(vip->vips, address) == NULL && vips_find(vip->vips, address) == NULL) {
        add(vip, address)->is_used = true;
    }
}

bool source_pools_adopt_offer(struct vips *vips, const struct ip *address)
{
    struct pool_address *source = find(vips, address);

    if (source == NULL || !source->vip->is_bgp) {
        return false;
    }
    source->state = SOURCE_OFFERED;
    return true;
}

void source_pools_resume(struct vip *vip, const struct route *route)
{
    if (vip->source_pool == NULL) {
        return;
    }
    QUEUE_FOR_EACH(struct pool_address, source, &vip->source_pool->addresses, link) {
        link_start_acd(vip->vips->link, &source->address, route->parent, false);
        link_hold(vip->vips->link, &source->address, route->parent,
                  (struct claim_terms){.is_announced = true});
        source->state = SOURCE_CLAIMED;
    }
}

void source_pools_on_yielded(struct vips *vips, const struct ip *address)
{
    struct pool_address *source = find(vips, address);

    release(source);
    source->state = SOURCE_YIELDED;
    vips_mark(source->vip);
}

void source_pools_on_announcing(struct vip *vip)
{
    if (vip->source_pool != NULL && !queue_empty(&vip->source_pool->addresses)) {
        vip->source_pool->was_announced = true;
        vips_mark(vip);
    }
}

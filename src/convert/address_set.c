#include "convert/address_set.h"

#define NONE (&address_set_none)
#define ALL  (&address_set_all)

const struct address_set address_set_none = {{NONE, NONE}};
const struct address_set address_set_all = {{ALL, ALL}};

static const struct address_set *join(struct conversion *c, const struct address_set *low,
                                      const struct address_set *high)
{
    struct address_set *set;

    if (low == NULL || high == NULL || ++c->n_set_steps > CONVERT_SET_STEPS_MAX) {
        return NULL;
    }
    if (low == high && (low == NONE || low == ALL)) {
        return low;
    }
    set = conversion_alloc(c, sizeof *set);
    *set = (struct address_set){{low, high}};
    return set;
}

const struct address_set *address_set_of(struct conversion *c, const struct ip_subnet *subnet)
{
    const struct address_set *set = ALL;

    for (unsigned i = subnet->prefix; i-- > 0;) {
        const bool is_high = (subnet->address.bytes[i / 8] & (0x80 >> i % 8)) != 0;

        set = is_high ? join(c, NONE, set) : join(c, set, NONE);
    }
    return subnet->address.family == 6 ? join(c, NONE, set) : join(c, set, NONE);
}

/* Returns the set that equals INSIDE within MASK, and OUTSIDE elsewhere. */
static const struct address_set *choose(struct conversion *c, const struct address_set *mask,
                                        const struct address_set *inside,
                                        const struct address_set *outside)
{
    const struct address_set *low;

    if (mask == NULL || inside == NULL || outside == NULL ||
        c->n_set_steps > CONVERT_SET_STEPS_MAX) {
        return NULL;
    }
    if (mask == ALL || mask == NONE || inside == outside) {
        return mask == ALL ? inside : outside;
    }
    if (inside == ALL && outside == NONE) {
        return mask;
    }
    low = choose(c, mask->halves[0], inside->halves[0], outside->halves[0]);
    return join(c, low, choose(c, mask->halves[1], inside->halves[1], outside->halves[1]));
}

const struct address_set *address_set_not(struct conversion *c, const struct address_set *a)
{
    return choose(c, a, NONE, ALL);
}

const struct address_set *address_set_and(struct conversion *c, const struct address_set *a,
                                          const struct address_set *b)
{
    return choose(c, a, b, NONE);
}

const struct address_set *address_set_or(struct conversion *c, const struct address_set *a,
                                         const struct address_set *b)
{
    return choose(c, a, ALL, b);
}

/* Appends the subnets of SET, which is the part of a trie for SUBNET. Returns their number. */
static size_t append_subnets(struct buffer *list, const struct address_set *set,
                             struct ip_subnet subnet)
{
    const unsigned bit = subnet.prefix;
    char text[IP_TEXT_SIZE];
    size_t n;

    if (set == NONE) {
        return 0;
    }
    if (set == ALL) {
        if (subnet.prefix == (subnet.address.family == 4 ? 32 : 128)) {
            ip_format(&subnet.address, text);
        } else {
            ip_subnet_format(&subnet, text);
        }
        buffer_printf(list, "%s%s", list->size > 0 ? "," : "", text);
        return 1;
    }
    subnet.prefix++;
    n = append_subnets(list, set->halves[0], subnet);
    subnet.address.bytes[bit / 8] |= (uint8_t)(0x80 >> bit % 8);
    return n + append_subnets(list, set->halves[1], subnet);
}

const char *address_set_format(struct conversion *c, const struct address_set *set, size_t n_max)
{
    struct buffer list = {0};
    size_t n = append_subnets(&list, set->halves[0], (struct ip_subnet){.address.family = 4});

    n += append_subnets(&list, set->halves[1], (struct ip_subnet){.address.family = 6});
    if (n > n_max) {
        buffer_close(&list);
        return NULL;
    }
    return conversion_take(c, &list);
}

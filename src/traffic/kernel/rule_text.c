#include "traffic/kernel/rule_text.h"

#include "traffic/balance/slots.h"
#include "traffic/kernel/element.h"
#include "traffic/kernel/nat.h"
#include "traffic/net/trial_mark.h"

#define IS_TRY TRIAL_MARK_TEXT " th sport " TRIAL_PORTS_TEXT

const struct rule_family rule_families[2] = {
    {4, "ip", "ipv4_addr", "icmp", "icmp type 3 icmp code 4", "ip id " IS_TRY},
    {6, "ip6", "ipv6_addr", "icmpv6", "icmpv6 type 2", "ip6 flowlabel " IS_TRY},
};

void rule_text_expand(struct buffer *text, const struct rule_family *family, const char *template)
{
    for (const char *c = template; *c != '\0'; c++) {
        if (*c == '$') {
            buffer_append_string(text, family->protocol);
        } else if (*c == '~') {
            buffer_append_string(text, family->type);
        } else if (*c == '#') {
            buffer_printf(text, "%d", family->number);
        } else if (*c == '^') {
            buffer_append_string(text, family->too_big);
        } else if (*c == '*') {
            buffer_append_string(text, family->number == 4 ? "ip ttl" : "ip6 hoplimit");
        } else if (*c == '%') {
            buffer_append_string(text, family->is_try);
        } else {
            buffer_append_char(text, *c);
        }
    }
}

void rule_text_sets(struct buffer *text, const struct rule_family *family, bool is_direct)
{
    for (enum set_id set = 0; set < SET_ID_MAX; set++) {
        const struct set_layout *layout = &set_layouts[set];

        if (set_is_direct(set) == is_direct) {
            buffer_printf(text, "%s %s_%s { ", layout->value[0] == FIELD_NONE ? "set" : "map",
                          layout->name, family->protocol);
            rule_text_expand(text, family, layout->declaration);
            buffer_append_string(text, " }\n");
        }
    }
}

void rule_text_picker(struct buffer *text, const struct rule_family *family, unsigned number)
{
    struct picker picker = picker_get(number);

    buffer_printf(text, "%s_%u_%s", picker.is_by_client ? "by_client" : "random", picker.n_slots,
                  family->protocol);
}

void rule_text_slot(struct buffer *text, const struct rule_family *family, unsigned number)
{
    struct picker picker = picker_get(number);

    rule_text_expand(text, family, "$ daddr . meta priority . ");
    if (picker.is_by_client) {
        /* Without a seed, each kernel would choose its own. */
        buffer_printf(text, "jhash %s saddr mod %u seed 1", family->protocol, picker.n_slots);
    } else {
        buffer_printf(text, "numgen random mod %u", picker.n_slots);
    }
}

void rule_text_dispatch(struct buffer *text, const struct rule_family *family, unsigned flag)
{
    buffer_append_string(text, "    meta priority & ff00:0 vmap {");
    for (unsigned number = 1; number <= PICKER_LAST; number++) {
        buffer_printf(text, "%s %x:0 : goto ", number == 1 ? "" : ",",
                      (number + flag) << (NAT_PICKER_SHIFT - 16));
        rule_text_picker(text, family, number);
    }
    buffer_append_string(text, " }\n");
}

/* A key can't have a constant, so a number modulo 1 stands for the length. */
void rule_text_allowed(struct buffer *text, const struct rule_family *family)
{
    struct ip mask = {.family = family->number};

    for (unsigned n_bits = 1; n_bits <= (family->number == 4 ? 32U : 128U); n_bits++) {
        char digits[IP_TEXT_SIZE];

        mask.bytes[(n_bits - 1) / 8] |= (uint8_t)(0x80U >> (n_bits - 1) % 8);
        if (n_bits % NAT_PREFIX_STEP == 0) {
            ip_format(&mask, digits);
            rule_text_expand(text, family, "    $ daddr . $ saddr");
            buffer_printf(text, " & %s . numgen random mod 1 offset %u", digits, n_bits);
            rule_text_expand(text, family, " @allowed_$ return\n");
        }
    }
}

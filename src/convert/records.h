/* records.h - makes the records of the table of VIPs. */
#ifndef LBSTATE_CONVERT_RECORDS_H
#define LBSTATE_CONVERT_RECORDS_H

#include "convert/vip_table.h"

/* records_config.c: completes the config of VIP from its pools and from the flags. */
void convert_make_config(struct conversion *c, struct vip_entry *vip);

/* Returns a new array with the network and a record for each VIP, which all have their origins and
 * configs. If the server's rules refuse a record, a statement gets CONVERT_ERROR. */
json_t *convert_make_records(struct conversion *c);

#endif

/* record.h - load balancers that stand for a key with a value.
 *
 * The value stands in several places of a record, in several tables of the database: one
 * that is applied in part shows as foreign. */
#ifndef LBSTATE_TEST_TORTURE_RECORD_H
#define LBSTATE_TEST_TORTURE_RECORD_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RECORD_NETWORK   "torture"
#define RECORD_LIST      "/1.0/networks/" RECORD_NETWORK "/load-balancers"
#define RECORD_PAGES     "/2.0/networks/" RECORD_NETWORK "/load-balancers"
#define RECORD_TARGET    "10.10.10.2" /* The address of each record's backend. */
#define RECORD_NAME_SIZE 24
#define RECORD_PATH_SIZE 128
#define RECORD_BODY_SIZE 512

/* Networks that the records need, in the order of their creation; NULL ends it. */
extern const char *const record_networks[];

/* The listen address. */
void record_name(unsigned key, char name[RECORD_NAME_SIZE]);

/* False if NAME, which may be NULL, isn't that of one of the first N_KEYS keys. */
bool record_key(const char *name, unsigned n_keys, unsigned *ret_key);

void record_path(unsigned key, char path[RECORD_PATH_SIZE]);

/* A whole record, for POST and PUT, and for PATCH, too. */
void record_body(unsigned key, uint64_t value, char body[RECORD_BODY_SIZE]);

/* HISTORY_FOREIGN if RECORD, which may be NULL, isn't ours. */
uint64_t record_value_of(json_t *record);

/* The same for the answer to a GET of one record. */
uint64_t record_value(const char *answer);

/* The values in the answer to a GET of the list with recursion=1; HISTORY_ABSENT for keys
 * that aren't in it. -1: it is no such list. */
int record_values(const char *answer, uint64_t *values, unsigned n_keys);

#endif

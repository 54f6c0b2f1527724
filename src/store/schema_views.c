#include "store/schema_views.h"

#include "db/copy.h"

/* Schema 1 has a row for each config key, where later ones have a column with a JSON object. */
#define VIEW_WITH_CONFIG(TABLE, KEY)                                                               \
    "CREATE TEMP VIEW " TABLE " AS SELECT *, (SELECT json_group_object(key, value) FROM ("         \
    "SELECT key, value FROM " TABLE "_config WHERE " KEY " = record.id ORDER BY key)) AS config"   \
    " FROM main." TABLE " AS record;"
#define LOAD_BALANCERS VIEW_WITH_CONFIG("networks_load_balancers", "network_load_balancer_id")
#define FORWARDS       VIEW_WITH_CONFIG("networks_forwards", "network_forward_id")

int schema_views_create(struct store_tx *tx, struct error *error)
{
    return tx->db->schema == 1 ? db_copy_define(tx->db, LOAD_BALANCERS FORWARDS, error)
                               : ERROR_NONE;
}

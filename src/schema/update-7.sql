-- The version tells that all members know what src/rules/additions_table.c lists.

-- Finds the load balancer that has an address in its traffic.source_pool
-- (src/records/source_pool_table.h).
CREATE TABLE networks_source_addresses (
    address TEXT PRIMARY KEY NOT NULL,
    network_load_balancer_id INTEGER NOT NULL,
    FOREIGN KEY (network_load_balancer_id) REFERENCES networks_load_balancers (id)
        ON DELETE CASCADE ON UPDATE CASCADE
) WITHOUT ROWID;
CREATE INDEX networks_source_addresses_load_balancer
    ON networks_source_addresses (network_load_balancer_id);

-- The version tells that all members know what src/rules/keys/additions_table.c lists.

-- The load balancers that have had backends with a lease (src/records/frontends/lease_index.h). The
-- revisions of the record from first_revision to last_revision differ only in such backends.
CREATE TABLE networks_load_balancers_leases (
    id INTEGER PRIMARY KEY NOT NULL,
    n_leases INTEGER NOT NULL,
    first_revision INTEGER NOT NULL,
    last_revision INTEGER NOT NULL,
    FOREIGN KEY (id) REFERENCES networks_load_balancers (id) ON DELETE CASCADE ON UPDATE CASCADE
);
CREATE INDEX networks_load_balancers_leases_used ON networks_load_balancers_leases (n_leases);

-- The change log replaces the tombstones and the stored events.
CREATE TABLE store_changes (
    revision INTEGER PRIMARY KEY NOT NULL,
    position INTEGER NOT NULL,
    events_size INTEGER NOT NULL,
    changes_size INTEGER NOT NULL,
    packed BLOB NOT NULL
);
ALTER TABLE store_tombstones RENAME TO lbstate_update_old_store_tombstones;
ALTER TABLE store_requests ADD COLUMN is_short_lived INTEGER NOT NULL DEFAULT 0;
ALTER TABLE store_requests ADD COLUMN key_note TEXT;

CREATE TABLE projects_owners (
    id INTEGER PRIMARY KEY NOT NULL,
    owner TEXT NOT NULL,
    FOREIGN KEY (id) REFERENCES projects (id) ON DELETE CASCADE ON UPDATE CASCADE
);
CREATE INDEX projects_owners_owner ON projects_owners (owner);

CREATE TABLE networks_owners (
    id INTEGER PRIMARY KEY NOT NULL,
    owner TEXT NOT NULL,
    FOREIGN KEY (id) REFERENCES networks (id) ON DELETE CASCADE ON UPDATE CASCADE
);
CREATE INDEX networks_owners_owner ON networks_owners (owner);

CREATE TABLE networks_load_balancers_owners (
    id INTEGER PRIMARY KEY NOT NULL,
    owner TEXT NOT NULL,
    FOREIGN KEY (id) REFERENCES networks_load_balancers (id) ON DELETE CASCADE ON UPDATE CASCADE
);
CREATE INDEX networks_load_balancers_owners_owner ON networks_load_balancers_owners (owner);

CREATE TABLE networks_forwards_owners (
    id INTEGER PRIMARY KEY NOT NULL,
    owner TEXT NOT NULL,
    FOREIGN KEY (id) REFERENCES networks_forwards (id) ON DELETE CASCADE ON UPDATE CASCADE
);
CREATE INDEX networks_forwards_owners_owner ON networks_forwards_owners (owner);

CREATE TABLE traffic_holders (
    id INTEGER PRIMARY KEY NOT NULL,
    network_id INTEGER NOT NULL,
    listen_address TEXT NOT NULL,
    member_id INTEGER NOT NULL,
    member TEXT NOT NULL,
    since INTEGER NOT NULL,
    stranded INTEGER NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (network_id, listen_address)
);

CREATE TABLE traffic_health (
    id INTEGER PRIMARY KEY NOT NULL,
    network_id INTEGER NOT NULL,
    listen_address TEXT NOT NULL,
    n_offline INTEGER NOT NULL,
    targets TEXT NOT NULL,
    drained TEXT NOT NULL,
    record_revision INTEGER NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (network_id, listen_address)
);

-- The complete schema of lbstate. Column types are only INTEGER, TEXT and BLOB, because the engine
-- aborts on values that don't match BOOLEAN or DATETIME. Names of tables and columns are those of
-- Incus, so that its queries work.

CREATE TABLE schema (
    version INTEGER PRIMARY KEY NOT NULL,
    updated_at TEXT NOT NULL
);

-- One row: the revision of the last committed change, and the random id of the history that the
-- revisions belong to. A database that is created anew, or recovered from an incomplete log, uses the
-- same revisions again for other changes, so it gets another history.
CREATE TABLE store_revision (
    id INTEGER PRIMARY KEY NOT NULL CHECK (id = 1),
    revision INTEGER NOT NULL,
    history TEXT NOT NULL DEFAULT ''
);
INSERT INTO store_revision (id, revision, history) VALUES (1, 0, lower(hex(randomblob(16))));

-- The change log (src/store/change_log.h). The position is the size of this row and all before it,
-- deleted ones included. Only rows without events have the time when they were logged. The routine
-- position counts only those, and the rows of tenants. A tenant's row has its project, and a position
-- that counts only the rows of that project. All sizes are bytes before compression.
CREATE TABLE store_changes (
    revision INTEGER PRIMARY KEY NOT NULL,
    position INTEGER NOT NULL,
    events_size INTEGER NOT NULL,
    changes_size INTEGER NOT NULL,
    packed BLOB NOT NULL,
    routine_position INTEGER NOT NULL DEFAULT 0,
    logged_at INTEGER NOT NULL DEFAULT 0,
    formers_size INTEGER NOT NULL DEFAULT 0,
    formers BLOB,
    project TEXT,
    project_position INTEGER
);
CREATE INDEX store_changes_projects ON store_changes (project, project_position)
    WHERE project IS NOT NULL;

-- The requests of the last minutes. A request that is sent again is answered from here and not
-- applied twice. There is no index on ids, because every change would write one more page; the
-- leader has an index in memory (src/store/request_ids.h). The event is NULL, except in rows that
-- were written under version 3: there it is the change's event, or '' if the change has none.
CREATE TABLE store_requests (
    revision INTEGER PRIMARY KEY NOT NULL,
    id TEXT NOT NULL,
    result TEXT NOT NULL,
    committed_at INTEGER NOT NULL,
    event TEXT,
    is_short_lived INTEGER NOT NULL DEFAULT 0,
    key_note TEXT
);

CREATE TABLE config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (key)
);

CREATE TABLE projects (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    name TEXT NOT NULL,
    description TEXT NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (name)
);

-- The revision from which a project has had its name. The history before it may be that of another
-- project. The default project has no row.
CREATE TABLE projects_starts (
    id INTEGER PRIMARY KEY NOT NULL,
    revision INTEGER NOT NULL,
    FOREIGN KEY (id) REFERENCES projects (id) ON DELETE CASCADE ON UPDATE CASCADE
);

CREATE TRIGGER projects_starts_insert AFTER INSERT ON projects WHEN NEW.name <> 'default' BEGIN
    INSERT INTO projects_starts
    SELECT NEW.id, max(NEW.revision, revision + 1) FROM store_revision WHERE id = 1
    ON CONFLICT (id) DO UPDATE SET revision = excluded.revision;
END;

CREATE TRIGGER projects_starts_update AFTER UPDATE OF name ON projects
WHEN NEW.name <> OLD.name BEGIN
    INSERT INTO projects_starts
    SELECT NEW.id, max(NEW.revision, revision + 1) FROM store_revision WHERE id = 1
    ON CONFLICT (id) DO UPDATE SET revision = excluded.revision;
END;

CREATE TABLE projects_config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    project_id INTEGER NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (project_id, key),
    FOREIGN KEY (project_id) REFERENCES projects (id) ON DELETE CASCADE
);
CREATE INDEX projects_config_subnets ON projects_config (key, value, project_id)
    WHERE key = 'restricted.networks.subnets';

CREATE TABLE networks (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    project_id INTEGER NOT NULL,
    name TEXT NOT NULL,
    description TEXT NOT NULL,
    state INTEGER NOT NULL,
    type INTEGER NOT NULL,
    uplink_id INTEGER,
    revision INTEGER NOT NULL,
    UNIQUE (project_id, name),
    FOREIGN KEY (project_id) REFERENCES projects (id),
    -- An uplink can't be deleted while a network uses it.
    FOREIGN KEY (uplink_id) REFERENCES networks (id)
);
CREATE INDEX networks_uplink_id ON networks (uplink_id);
-- The bridges and physical networks.
CREATE INDEX networks_uplinks ON networks (project_id) WHERE type IN (0, 4);

CREATE TABLE networks_config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    network_id INTEGER NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (network_id, key),
    FOREIGN KEY (network_id) REFERENCES networks (id) ON DELETE CASCADE
);

-- Load balancers and forwards are created and deleted often, so a new one must write few pages:
-- its config is a JSON object in its row, and ids may be used again.
CREATE TABLE networks_load_balancers (
    id INTEGER PRIMARY KEY NOT NULL,
    network_id INTEGER NOT NULL,
    listen_address TEXT NOT NULL,
    description TEXT NOT NULL,
    config TEXT NOT NULL DEFAULT '{}',
    backends TEXT NOT NULL,
    ports TEXT NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (network_id, listen_address),
    -- A network can't be deleted while it has load balancers.
    FOREIGN KEY (network_id) REFERENCES networks (id)
);

CREATE TABLE networks_forwards (
    id INTEGER PRIMARY KEY NOT NULL,
    network_id INTEGER NOT NULL,
    listen_address TEXT NOT NULL,
    description TEXT NOT NULL,
    config TEXT NOT NULL DEFAULT '{}',
    ports TEXT NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (network_id, listen_address),
    -- A network can't be deleted while it has forwards.
    FOREIGN KEY (network_id) REFERENCES networks (id)
);

-- Floating addresses. Only lan networks have them.
CREATE TABLE networks_addresses (
    id INTEGER PRIMARY KEY NOT NULL,
    network_id INTEGER NOT NULL,
    listen_address TEXT NOT NULL,
    description TEXT NOT NULL,
    config TEXT NOT NULL DEFAULT '{}',
    revision INTEGER NOT NULL,
    UNIQUE (network_id, listen_address),
    FOREIGN KEY (network_id) REFERENCES networks (id)
);

-- The addresses in use on each uplink. Each is held by a load balancer or forward that listens on
-- it, or by a network as its own address. The primary key ensures that an address has one holder.
-- The index has only the networks' own addresses, so that a load balancer writes one page here.
-- Triggers delete the rows of deleted records: foreign keys would need further indexes.
CREATE TABLE networks_external_addresses (
    uplink_id INTEGER NOT NULL,
    address TEXT NOT NULL,
    network_id INTEGER NOT NULL,
    network_load_balancer_id INTEGER,
    network_forward_id INTEGER,
    PRIMARY KEY (uplink_id, address),
    CHECK (network_load_balancer_id IS NULL OR network_forward_id IS NULL),
    FOREIGN KEY (uplink_id) REFERENCES networks (id)
) WITHOUT ROWID;
CREATE INDEX networks_external_addresses_own ON networks_external_addresses (network_id)
    WHERE network_load_balancer_id IS NULL AND network_forward_id IS NULL;

CREATE TRIGGER networks_load_balancers_deleted AFTER DELETE ON networks_load_balancers BEGIN
    DELETE FROM networks_external_addresses
    WHERE uplink_id = (SELECT uplink_id FROM networks WHERE id = OLD.network_id)
        AND address = OLD.listen_address AND network_load_balancer_id = OLD.id;
END;

CREATE TRIGGER networks_forwards_deleted AFTER DELETE ON networks_forwards BEGIN
    DELETE FROM networks_external_addresses
    WHERE uplink_id = (SELECT uplink_id FROM networks WHERE id = OLD.network_id)
        AND address = OLD.listen_address AND network_forward_id = OLD.id;
END;

CREATE TRIGGER networks_deleted AFTER DELETE ON networks BEGIN
    DELETE FROM networks_external_addresses
    WHERE network_id = OLD.id
        AND network_load_balancer_id IS NULL AND network_forward_id IS NULL;
END;

-- The configs as views with the names of Incus' tables, for queries and manual changes. Changes of
-- a view don't count as changed rows.
CREATE VIEW networks_load_balancers_config (id, network_load_balancer_id, key, value) AS
    SELECT record.id << 24 | pair.id, record.id, pair.key, pair.value
    FROM networks_load_balancers AS record, json_each(record.config) AS pair;

CREATE TRIGGER networks_load_balancers_config_insert
INSTEAD OF INSERT ON networks_load_balancers_config BEGIN
    SELECT RAISE(ABORT, 'constraint failed: networks_load_balancers_config')
    WHERE NEW.key IS NULL OR NEW.value IS NULL
        OR NOT EXISTS (SELECT 1 FROM networks_load_balancers WHERE id = NEW.network_load_balancer_id)
        OR EXISTS (
            SELECT 1 FROM networks_load_balancers_config
            WHERE network_load_balancer_id = NEW.network_load_balancer_id AND key = NEW.key
        );
    UPDATE networks_load_balancers
    SET config = json_patch(config, json_object(NEW.key, CAST(NEW.value AS TEXT)))
    WHERE id = NEW.network_load_balancer_id;
END;

CREATE TRIGGER networks_load_balancers_config_delete
INSTEAD OF DELETE ON networks_load_balancers_config BEGIN
    UPDATE networks_load_balancers SET config = json_patch(config, json_object(OLD.key, NULL))
    WHERE id = OLD.network_load_balancer_id;
END;

CREATE TRIGGER networks_load_balancers_config_update
INSTEAD OF UPDATE ON networks_load_balancers_config BEGIN
    DELETE FROM networks_load_balancers_config
    WHERE network_load_balancer_id = OLD.network_load_balancer_id AND key = OLD.key;
    INSERT INTO networks_load_balancers_config (network_load_balancer_id, key, value)
    VALUES (NEW.network_load_balancer_id, NEW.key, NEW.value);
END;

CREATE VIEW networks_forwards_config (id, network_forward_id, key, value) AS
    SELECT record.id << 24 | pair.id, record.id, pair.key, pair.value
    FROM networks_forwards AS record, json_each(record.config) AS pair;

CREATE TRIGGER networks_forwards_config_insert
INSTEAD OF INSERT ON networks_forwards_config BEGIN
    SELECT RAISE(ABORT, 'constraint failed: networks_forwards_config')
    WHERE NEW.key IS NULL OR NEW.value IS NULL
        OR NOT EXISTS (SELECT 1 FROM networks_forwards WHERE id = NEW.network_forward_id)
        OR EXISTS (
            SELECT 1 FROM networks_forwards_config
            WHERE network_forward_id = NEW.network_forward_id AND key = NEW.key
        );
    UPDATE networks_forwards
    SET config = json_patch(config, json_object(NEW.key, CAST(NEW.value AS TEXT)))
    WHERE id = NEW.network_forward_id;
END;

CREATE TRIGGER networks_forwards_config_delete
INSTEAD OF DELETE ON networks_forwards_config BEGIN
    UPDATE networks_forwards SET config = json_patch(config, json_object(OLD.key, NULL))
    WHERE id = OLD.network_forward_id;
END;

CREATE TRIGGER networks_forwards_config_update
INSTEAD OF UPDATE ON networks_forwards_config BEGIN
    DELETE FROM networks_forwards_config
    WHERE network_forward_id = OLD.network_forward_id AND key = OLD.key;
    INSERT INTO networks_forwards_config (network_forward_id, key, value)
    VALUES (NEW.network_forward_id, NEW.key, NEW.value);
END;

-- Finds the records with an address in all networks that may be served (src/records/addresses/served.h). An
-- index on listen_address would cost the records of other networks a page, too. Triggers fill the
-- table, so it follows an administrator's SQL. A row may outlast its reason: readers check the
-- record and its network.
CREATE TABLE networks_served_addresses (
    address TEXT NOT NULL,
    network_id INTEGER NOT NULL,
    PRIMARY KEY (address, network_id)
) WITHOUT ROWID;

-- The lan networks, and those that have traffic.serve with any value.
CREATE VIEW networks_servable (id) AS
    SELECT id FROM networks WHERE type = 100 OR EXISTS (
        SELECT 1 FROM networks_config WHERE network_id = networks.id AND key = 'traffic.serve'
    );

CREATE TRIGGER networks_load_balancers_served_insert AFTER INSERT ON networks_load_balancers
WHEN EXISTS (SELECT 1 FROM networks_servable WHERE id = NEW.network_id) BEGIN
    INSERT INTO networks_served_addresses VALUES (NEW.listen_address, NEW.network_id)
    ON CONFLICT DO NOTHING;
END;

CREATE TRIGGER networks_load_balancers_served_update
AFTER UPDATE OF network_id, listen_address ON networks_load_balancers
WHEN NEW.network_id <> OLD.network_id OR NEW.listen_address <> OLD.listen_address BEGIN
    INSERT INTO networks_served_addresses
    SELECT NEW.listen_address, id FROM networks_servable WHERE id = NEW.network_id
    ON CONFLICT DO NOTHING;
END;

CREATE TRIGGER networks_load_balancers_served_delete AFTER DELETE ON networks_load_balancers BEGIN
    DELETE FROM networks_served_addresses
    WHERE address = OLD.listen_address AND network_id = OLD.network_id AND NOT EXISTS (
        SELECT 1 FROM networks_forwards
        WHERE network_id = OLD.network_id AND listen_address = OLD.listen_address
    ) AND NOT EXISTS (
        SELECT 1 FROM networks_addresses
        WHERE network_id = OLD.network_id AND listen_address = OLD.listen_address
    );
END;

CREATE TRIGGER networks_forwards_served_insert AFTER INSERT ON networks_forwards
WHEN EXISTS (SELECT 1 FROM networks_servable WHERE id = NEW.network_id) BEGIN
    INSERT INTO networks_served_addresses VALUES (NEW.listen_address, NEW.network_id)
    ON CONFLICT DO NOTHING;
END;

CREATE TRIGGER networks_forwards_served_update
AFTER UPDATE OF network_id, listen_address ON networks_forwards
WHEN NEW.network_id <> OLD.network_id OR NEW.listen_address <> OLD.listen_address BEGIN
    INSERT INTO networks_served_addresses
    SELECT NEW.listen_address, id FROM networks_servable WHERE id = NEW.network_id
    ON CONFLICT DO NOTHING;
END;

CREATE TRIGGER networks_forwards_served_delete AFTER DELETE ON networks_forwards BEGIN
    DELETE FROM networks_served_addresses
    WHERE address = OLD.listen_address AND network_id = OLD.network_id AND NOT EXISTS (
        SELECT 1 FROM networks_load_balancers
        WHERE network_id = OLD.network_id AND listen_address = OLD.listen_address
    ) AND NOT EXISTS (
        SELECT 1 FROM networks_addresses
        WHERE network_id = OLD.network_id AND listen_address = OLD.listen_address
    );
END;

-- These need no condition on the network, which is a lan network.
CREATE TRIGGER networks_addresses_served_insert AFTER INSERT ON networks_addresses BEGIN
    INSERT INTO networks_served_addresses VALUES (NEW.listen_address, NEW.network_id)
    ON CONFLICT DO NOTHING;
END;

CREATE TRIGGER networks_addresses_served_update
AFTER UPDATE OF network_id, listen_address ON networks_addresses
WHEN NEW.network_id <> OLD.network_id OR NEW.listen_address <> OLD.listen_address BEGIN
    INSERT INTO networks_served_addresses VALUES (NEW.listen_address, NEW.network_id)
    ON CONFLICT DO NOTHING;
END;

CREATE TRIGGER networks_addresses_served_delete AFTER DELETE ON networks_addresses BEGIN
    DELETE FROM networks_served_addresses
    WHERE address = OLD.listen_address AND network_id = OLD.network_id AND NOT EXISTS (
        SELECT 1 FROM networks_load_balancers
        WHERE network_id = OLD.network_id AND listen_address = OLD.listen_address
    ) AND NOT EXISTS (
        SELECT 1 FROM networks_forwards
        WHERE network_id = OLD.network_id AND listen_address = OLD.listen_address
    );
END;

CREATE TRIGGER networks_served_update AFTER UPDATE OF type ON networks
WHEN NEW.type = 100 AND OLD.type <> 100 BEGIN
    INSERT INTO networks_served_addresses
    SELECT listen_address, network_id FROM networks_load_balancers WHERE network_id = NEW.id
    UNION ALL SELECT listen_address, network_id FROM networks_forwards WHERE network_id = NEW.id
    ON CONFLICT DO NOTHING;
END;

CREATE TRIGGER networks_config_served_insert AFTER INSERT ON networks_config
WHEN NEW.key = 'traffic.serve' BEGIN
    INSERT INTO networks_served_addresses
    SELECT listen_address, network_id FROM networks_load_balancers WHERE network_id = NEW.network_id
    UNION ALL SELECT listen_address, network_id FROM networks_forwards WHERE network_id = NEW.network_id
    ON CONFLICT DO NOTHING;
END;

CREATE TRIGGER networks_config_served_update AFTER UPDATE OF network_id, key ON networks_config
WHEN NEW.key = 'traffic.serve' BEGIN
    INSERT INTO networks_served_addresses
    SELECT listen_address, network_id FROM networks_load_balancers WHERE network_id = NEW.network_id
    UNION ALL SELECT listen_address, network_id FROM networks_forwards WHERE network_id = NEW.network_id
    ON CONFLICT DO NOTHING;
END;

-- Finds the load balancer that has an address in its traffic.source_pool
-- (src/records/addresses/source_pool_table.h).
CREATE TABLE networks_source_addresses (
    address TEXT PRIMARY KEY NOT NULL,
    network_load_balancer_id INTEGER NOT NULL,
    FOREIGN KEY (network_load_balancer_id) REFERENCES networks_load_balancers (id)
        ON DELETE CASCADE ON UPDATE CASCADE
) WITHOUT ROWID;
CREATE INDEX networks_source_addresses_load_balancer
    ON networks_source_addresses (network_load_balancer_id);

-- The subnets that networks route on their uplinks without address translation.
CREATE TABLE networks_external_subnets (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    uplink_id INTEGER NOT NULL,
    subnet TEXT NOT NULL,
    network_id INTEGER NOT NULL,
    UNIQUE (uplink_id, subnet),
    FOREIGN KEY (uplink_id) REFERENCES networks (id),
    FOREIGN KEY (network_id) REFERENCES networks (id) ON DELETE CASCADE
);
CREATE INDEX networks_external_subnets_network_id ON networks_external_subnets (network_id);

-- The set that a record belongs to (src/records/owners.h); the id is that of the record. Foreign keys,
-- unlike triggers, also delete the row of a record that INSERT OR REPLACE deletes.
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

CREATE TABLE networks_addresses_owners (
    id INTEGER PRIMARY KEY NOT NULL,
    owner TEXT NOT NULL,
    FOREIGN KEY (id) REFERENCES networks_addresses (id) ON DELETE CASCADE ON UPDATE CASCADE
);
CREATE INDEX networks_addresses_owners_owner ON networks_addresses_owners (owner);

-- The holders of listen addresses, and the health of load balancers (doc/development/traffic-protocol.md). They
-- have no foreign keys, so they restrict no SQL on records or members: the leader deletes the rows
-- that such SQL leaves behind.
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

-- The problems of the status that have begun and not ended (src/status/problem_memory.h). The record is
-- what the history shows of a problem, as JSON, or ''.
CREATE TABLE traffic_problems (
    subject TEXT PRIMARY KEY NOT NULL,
    since INTEGER NOT NULL,
    record TEXT NOT NULL
) WITHOUT ROWID;

-- Empty on a standalone server; one row in a cluster.
CREATE TABLE clusters (
    id INTEGER PRIMARY KEY NOT NULL CHECK (id = 1),
    fingerprint TEXT NOT NULL,
    UNIQUE (fingerprint)
);

-- A member's id is also its id in Raft, so ids must never be used again.
CREATE TABLE cluster_members (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    name TEXT NOT NULL,
    address TEXT NOT NULL,
    raft_address TEXT NOT NULL,
    description TEXT NOT NULL,
    failure_domain TEXT NOT NULL,
    state TEXT NOT NULL,
    key_pin TEXT NOT NULL,
    next_key_pin TEXT NOT NULL,
    roles TEXT NOT NULL,
    groups TEXT NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (name),
    UNIQUE (address),
    UNIQUE (raft_address),
    UNIQUE (key_pin)
);

CREATE TABLE cluster_members_config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    cluster_member_id INTEGER NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (cluster_member_id, key),
    FOREIGN KEY (cluster_member_id) REFERENCES cluster_members (id) ON DELETE CASCADE
);

-- Join tokens. Used and expired ones are kept for a day, so that a node that tries one again gets
-- an exact error message.
CREATE TABLE cluster_tokens (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    key_pin TEXT NOT NULL,
    name TEXT NOT NULL,
    proof_key TEXT NOT NULL,
    operation_id TEXT NOT NULL,
    created_at INTEGER NOT NULL,
    expires_at INTEGER NOT NULL,
    used_by TEXT NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (key_pin)
);

-- Groups of members. The record of each member names its groups.
CREATE TABLE cluster_groups (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    name TEXT NOT NULL,
    description TEXT NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (name)
);

CREATE TABLE cluster_groups_config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    cluster_group_id INTEGER NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (cluster_group_id, key),
    FOREIGN KEY (cluster_group_id) REFERENCES cluster_groups (id) ON DELETE CASCADE
);

-- core.https_address of each member. A standalone server has no row in cluster_members.
CREATE TABLE https_addresses (
    member_id INTEGER PRIMARY KEY NOT NULL,
    address TEXT NOT NULL
);

CREATE TRIGGER cluster_members_https_delete AFTER DELETE ON cluster_members BEGIN
    DELETE FROM https_addresses WHERE member_id = OLD.id;
END;

-- What all members show to clients of HTTPS, as PEM. Dumps leave the row out, and an administrator's
-- SQL can't name the table.
CREATE TABLE store_https_key (
    id INTEGER PRIMARY KEY NOT NULL CHECK (id = 1),
    certificate TEXT NOT NULL,
    key TEXT NOT NULL,
    fingerprint TEXT NOT NULL
);

-- The trusted certificates of clients, and the tokens by which a client can add its own. A token
-- has an operation_id and no certificate, and its fingerprint is the SHA-256 of its secret.
CREATE TABLE client_certificates (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    fingerprint TEXT NOT NULL,
    name TEXT NOT NULL,
    type TEXT NOT NULL,
    restricted INTEGER NOT NULL,
    operation_id TEXT NOT NULL,
    created_at INTEGER NOT NULL,
    expires_at INTEGER NOT NULL,
    description TEXT NOT NULL,
    certificate TEXT NOT NULL,
    UNIQUE (fingerprint)
);

CREATE TABLE client_certificates_projects (
    client_certificate_id INTEGER NOT NULL,
    project_id INTEGER NOT NULL,
    PRIMARY KEY (client_certificate_id, project_id),
    FOREIGN KEY (client_certificate_id) REFERENCES client_certificates (id) ON DELETE CASCADE,
    FOREIGN KEY (project_id) REFERENCES projects (id) ON DELETE CASCADE
) WITHOUT ROWID;
CREATE INDEX client_certificates_projects_project ON client_certificates_projects (project_id);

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

INSERT INTO projects (id, name, description, revision) VALUES (1, 'default', 'Default Incus project', 0);
INSERT INTO projects_config (project_id, key, value) VALUES
    (1, 'features.images', 'true'),
    (1, 'features.networks', 'true'),
    (1, 'features.networks.zones', 'true'),
    (1, 'features.profiles', 'true'),
    (1, 'features.storage.buckets', 'true'),
    (1, 'features.storage.volumes', 'true');

INSERT INTO cluster_groups (id, name, description, revision) VALUES (1, 'default', 'Default cluster group', 0);

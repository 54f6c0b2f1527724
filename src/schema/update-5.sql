-- The version tells that all members compare their copies.

-- Fills networks_served_addresses, in parts.
CREATE TABLE lbstate_update_networks_served_addresses (
    address TEXT NOT NULL,
    network_id INTEGER NOT NULL,
    PRIMARY KEY (address, network_id)
) WITHOUT ROWID;

-- The ids of the last records that were read.
CREATE TABLE lbstate_update_progress (load_balancers INTEGER NOT NULL, forwards INTEGER NOT NULL);
INSERT INTO lbstate_update_progress VALUES (-9223372036854775807, -9223372036854775807);

-- repeat
INSERT OR IGNORE INTO lbstate_update_networks_served_addresses
SELECT listen_address, network_id FROM (
    SELECT listen_address, network_id FROM networks_load_balancers
    WHERE id > (SELECT load_balancers FROM lbstate_update_progress) ORDER BY id LIMIT 1000
) AS record
WHERE EXISTS (SELECT 1 FROM networks WHERE id = record.network_id AND type = 100) OR EXISTS (
    SELECT 1 FROM networks_config WHERE network_id = record.network_id AND key = 'traffic.serve'
);
UPDATE lbstate_update_progress AS done SET load_balancers = (
    SELECT max(id) FROM (
        SELECT id FROM networks_load_balancers WHERE id > done.load_balancers ORDER BY id LIMIT 1000
    )
)
WHERE EXISTS (SELECT 1 FROM networks_load_balancers WHERE id > done.load_balancers);

-- repeat
INSERT OR IGNORE INTO lbstate_update_networks_served_addresses
SELECT listen_address, network_id FROM (
    SELECT listen_address, network_id FROM networks_forwards
    WHERE id > (SELECT forwards FROM lbstate_update_progress) ORDER BY id LIMIT 1000
) AS record
WHERE EXISTS (SELECT 1 FROM networks WHERE id = record.network_id AND type = 100) OR EXISTS (
    SELECT 1 FROM networks_config WHERE network_id = record.network_id AND key = 'traffic.serve'
);
UPDATE lbstate_update_progress AS done SET forwards = (
    SELECT max(id) FROM (
        SELECT id FROM networks_forwards WHERE id > done.forwards ORDER BY id LIMIT 1000
    )
)
WHERE EXISTS (SELECT 1 FROM networks_forwards WHERE id > done.forwards);

-- once
DROP TABLE lbstate_update_progress;
ALTER TABLE lbstate_update_networks_served_addresses RENAME TO networks_served_addresses;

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

CREATE INDEX networks_uplinks ON networks (project_id) WHERE type IN (0, 4);
CREATE INDEX projects_config_subnets ON projects_config (key, value, project_id)
    WHERE key = 'restricted.networks.subnets';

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

CREATE TABLE networks_addresses_owners (
    id INTEGER PRIMARY KEY NOT NULL,
    owner TEXT NOT NULL,
    FOREIGN KEY (id) REFERENCES networks_addresses (id) ON DELETE CASCADE ON UPDATE CASCADE
);
CREATE INDEX networks_addresses_owners_owner ON networks_addresses_owners (owner);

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

CREATE TABLE https_addresses (
    member_id INTEGER PRIMARY KEY NOT NULL,
    address TEXT NOT NULL
);

CREATE TRIGGER cluster_members_https_delete AFTER DELETE ON cluster_members BEGIN
    DELETE FROM https_addresses WHERE member_id = OLD.id;
END;

CREATE TABLE store_https_key (
    id INTEGER PRIMARY KEY NOT NULL CHECK (id = 1),
    certificate TEXT NOT NULL,
    key TEXT NOT NULL,
    fingerprint TEXT NOT NULL
);

ALTER TABLE store_changes ADD COLUMN routine_position INTEGER NOT NULL DEFAULT 0;
ALTER TABLE store_changes ADD COLUMN logged_at INTEGER NOT NULL DEFAULT 0;
ALTER TABLE store_changes ADD COLUMN formers_size INTEGER NOT NULL DEFAULT 0;
ALTER TABLE store_changes ADD COLUMN formers BLOB;

CREATE TABLE projects_starts (
    id INTEGER PRIMARY KEY NOT NULL,
    revision INTEGER NOT NULL,
    FOREIGN KEY (id) REFERENCES projects (id) ON DELETE CASCADE ON UPDATE CASCADE
);
INSERT INTO projects_starts SELECT id, revision FROM projects WHERE name <> 'default';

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

PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE schema (
    version INTEGER PRIMARY KEY NOT NULL,
    updated_at TEXT NOT NULL
);
INSERT INTO "schema"("version","updated_at") VALUES(1,'2026-12-25T22:14:56.772486Z');
CREATE TABLE store_revision (
    id INTEGER PRIMARY KEY NOT NULL CHECK (id = 1),
    revision INTEGER NOT NULL
);
INSERT INTO "store_revision"("id","revision") VALUES(1,10);
CREATE TABLE store_tombstones (
    revision INTEGER PRIMARY KEY NOT NULL,
    kind TEXT NOT NULL,
    project TEXT NOT NULL,
    network TEXT NOT NULL,
    name TEXT NOT NULL,
    deleted_at INTEGER NOT NULL
);
CREATE INDEX store_tombstones_deleted_at ON store_tombstones (deleted_at);
CREATE TABLE store_requests (
    id TEXT PRIMARY KEY NOT NULL,
    revision INTEGER NOT NULL,
    result TEXT NOT NULL,
    committed_at INTEGER NOT NULL
);
INSERT INTO "store_requests"("id","revision","result","committed_at") VALUES('c7c4418f90da2d04-1',1,'',1798236896);
INSERT INTO "store_requests"("id","revision","result","committed_at") VALUES('9d27c201171b1427-1',2,'',1798236896);
INSERT INTO "store_requests"("id","revision","result","committed_at") VALUES('9d27c201171b1427-2',3,'',1798236896);
INSERT INTO "store_requests"("id","revision","result","committed_at") VALUES('9d27c201171b1427-3',4,'default',1798236896);
INSERT INTO "store_requests"("id","revision","result","committed_at") VALUES('9d27c201171b1427-4',5,'',1798236896);
INSERT INTO "store_requests"("id","revision","result","committed_at") VALUES('9d27c201171b1427-5',6,'p',1798236896);
INSERT INTO "store_requests"("id","revision","result","committed_at") VALUES('9d27c201171b1427-6',7,'p',1798236896);
INSERT INTO "store_requests"("id","revision","result","committed_at") VALUES('9d27c201171b1427-7',8,'p',1798236896);
INSERT INTO "store_requests"("id","revision","result","committed_at") VALUES('9d27c201171b1427-8',9,'default',1798236896);
INSERT INTO "store_requests"("id","revision","result","committed_at") VALUES('9d27c201171b1427-9',10,'p',1798236897);
CREATE INDEX store_requests_committed_at ON store_requests (committed_at);
CREATE TABLE config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (key)
);
INSERT INTO "config"("id","key","value") VALUES(1,'cluster.max_standby','1');
INSERT INTO "config"("id","key","value") VALUES(2,'user.site','a');
CREATE TABLE projects (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    name TEXT NOT NULL,
    description TEXT NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (name)
);
INSERT INTO "projects"("id","name","description","revision") VALUES(1,'default','Default Incus project',0);
INSERT INTO "projects"("id","name","description","revision") VALUES(2,'p','',5);
CREATE TABLE projects_config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    project_id INTEGER NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (project_id, key),
    FOREIGN KEY (project_id) REFERENCES projects (id) ON DELETE CASCADE
);
INSERT INTO "projects_config"("id","project_id","key","value") VALUES(1,1,'features.images','true');
INSERT INTO "projects_config"("id","project_id","key","value") VALUES(2,1,'features.networks','true');
INSERT INTO "projects_config"("id","project_id","key","value") VALUES(3,1,'features.networks.zones','true');
INSERT INTO "projects_config"("id","project_id","key","value") VALUES(4,1,'features.profiles','true');
INSERT INTO "projects_config"("id","project_id","key","value") VALUES(5,1,'features.storage.buckets','true');
INSERT INTO "projects_config"("id","project_id","key","value") VALUES(6,1,'features.storage.volumes','true');
INSERT INTO "projects_config"("id","project_id","key","value") VALUES(7,2,'features.images','true');
INSERT INTO "projects_config"("id","project_id","key","value") VALUES(8,2,'features.networks','true');
INSERT INTO "projects_config"("id","project_id","key","value") VALUES(9,2,'features.profiles','true');
INSERT INTO "projects_config"("id","project_id","key","value") VALUES(10,2,'features.storage.buckets','true');
INSERT INTO "projects_config"("id","project_id","key","value") VALUES(11,2,'features.storage.volumes','true');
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
    -- An uplink can't go while a network uses it.
    FOREIGN KEY (uplink_id) REFERENCES networks (id)
);
INSERT INTO "networks"("id","project_id","name","description","state","type","uplink_id","revision") VALUES(1,1,'late','',1,4,NULL,9);
INSERT INTO "networks"("id","project_id","name","description","state","type","uplink_id","revision") VALUES(2,2,'early','',1,3,1,6);
CREATE INDEX networks_uplink_id ON networks (uplink_id);
CREATE TABLE networks_config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    network_id INTEGER NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (network_id, key),
    FOREIGN KEY (network_id) REFERENCES networks (id) ON DELETE CASCADE
);
INSERT INTO "networks_config"("id","network_id","key","value") VALUES(1,1,'ipv4.routes','198.18.5.0/24');
INSERT INTO "networks_config"("id","network_id","key","value") VALUES(2,1,'parent','eth9');
INSERT INTO "networks_config"("id","network_id","key","value") VALUES(3,2,'bridge.mtu','1500');
INSERT INTO "networks_config"("id","network_id","key","value") VALUES(4,2,'ipv4.address','10.10.10.1/24');
INSERT INTO "networks_config"("id","network_id","key","value") VALUES(5,2,'ipv4.nat','true');
INSERT INTO "networks_config"("id","network_id","key","value") VALUES(6,2,'ipv6.address','fd00::1/64');
INSERT INTO "networks_config"("id","network_id","key","value") VALUES(7,2,'ipv6.nat','true');
INSERT INTO "networks_config"("id","network_id","key","value") VALUES(8,2,'network','late');
INSERT INTO "networks_config"("id","network_id","key","value") VALUES(9,1,'ipv4.gateway','192.0.9.1/24');
INSERT INTO "networks_config"("id","network_id","key","value") VALUES(10,1,'ipv6.gateway','2001:db8:9::1/64');
CREATE TABLE networks_load_balancers (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    network_id INTEGER NOT NULL,
    listen_address TEXT NOT NULL,
    description TEXT NOT NULL,
    backends TEXT NOT NULL,
    ports TEXT NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (network_id, listen_address),
    -- A network can't go while it has load balancers.
    FOREIGN KEY (network_id) REFERENCES networks (id)
);
INSERT INTO "networks_load_balancers"("id","network_id","listen_address","description","backends","ports","revision") VALUES(1,2,'198.18.5.1','two
lines
"é" \n','[{"name":"b0","description":"","target_port":"8080","target_address":"10.10.10.10"},{"name":"b1","description":"","target_port":"8080","target_address":"10.10.10.11"}]','[{"description":"","protocol":"tcp","listen_port":"80,443","target_backend":["b0","b1"]}]',7);
INSERT INTO "networks_load_balancers"("id","network_id","listen_address","description","backends","ports","revision") VALUES(2,2,'198.18.5.255','web','[{"name":"b0","description":"","target_port":"8080","target_address":"10.10.10.10"},{"name":"b1","description":"","target_port":"8080","target_address":"10.10.10.11"}]','[{"description":"","protocol":"tcp","listen_port":"80,443","target_backend":["b0","b1"]}]',10);
CREATE TABLE networks_load_balancers_config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    network_load_balancer_id INTEGER NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (network_load_balancer_id, key),
    FOREIGN KEY (network_load_balancer_id) REFERENCES networks_load_balancers (id) ON DELETE CASCADE
);
INSERT INTO "networks_load_balancers_config"("id","network_load_balancer_id","key","value") VALUES(1,1,'user.team','a');
INSERT INTO "networks_load_balancers_config"("id","network_load_balancer_id","key","value") VALUES(2,2,'user.team','a');
CREATE TABLE networks_forwards (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    network_id INTEGER NOT NULL,
    listen_address TEXT NOT NULL,
    description TEXT NOT NULL,
    ports TEXT NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (network_id, listen_address),
    -- A network can't go while it has forwards.
    FOREIGN KEY (network_id) REFERENCES networks (id)
);
INSERT INTO "networks_forwards"("id","network_id","listen_address","description","ports","revision") VALUES(1,2,'198.18.5.2','','[]',8);
CREATE TABLE networks_forwards_config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    network_forward_id INTEGER NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (network_forward_id, key),
    FOREIGN KEY (network_forward_id) REFERENCES networks_forwards (id) ON DELETE CASCADE
);
INSERT INTO "networks_forwards_config"("id","network_forward_id","key","value") VALUES(1,1,'target_address','10.10.10.9');
CREATE TABLE networks_external_addresses (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    uplink_id INTEGER NOT NULL,
    address TEXT NOT NULL,
    network_id INTEGER NOT NULL,
    network_load_balancer_id INTEGER,
    network_forward_id INTEGER,
    UNIQUE (uplink_id, address),
    UNIQUE (network_load_balancer_id),
    UNIQUE (network_forward_id),
    CHECK (network_load_balancer_id IS NULL OR network_forward_id IS NULL),
    FOREIGN KEY (uplink_id) REFERENCES networks (id),
    FOREIGN KEY (network_id) REFERENCES networks (id) ON DELETE CASCADE,
    FOREIGN KEY (network_load_balancer_id) REFERENCES networks_load_balancers (id) ON DELETE CASCADE,
    FOREIGN KEY (network_forward_id) REFERENCES networks_forwards (id) ON DELETE CASCADE
);
INSERT INTO "networks_external_addresses"("id","uplink_id","address","network_id","network_load_balancer_id","network_forward_id") VALUES(1,1,'198.18.5.1',2,1,NULL);
INSERT INTO "networks_external_addresses"("id","uplink_id","address","network_id","network_load_balancer_id","network_forward_id") VALUES(2,1,'198.18.5.2',2,NULL,1);
INSERT INTO "networks_external_addresses"("id","uplink_id","address","network_id","network_load_balancer_id","network_forward_id") VALUES(3,1,'198.18.5.255',2,2,NULL);
CREATE INDEX networks_external_addresses_network_id ON networks_external_addresses (network_id);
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
CREATE TABLE clusters (
    id INTEGER PRIMARY KEY NOT NULL CHECK (id = 1),
    fingerprint TEXT NOT NULL,
    UNIQUE (fingerprint)
);
INSERT INTO "clusters"("id","fingerprint") VALUES(1,'e023130ba01e6d09c56be22aa99b2f88a84723839952b98810f6f6e4f412aa34');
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
INSERT INTO "cluster_members"("id","name","address","raft_address","description","failure_domain","state","key_pin","next_key_pin","roles","groups","revision") VALUES(1,'n1','127.204.111.1:24672','@lbstate-2bfebfee43a0058a5e178c849fac3231','','default','','39a3772929732d3226a570523e676d471e77074f88720b842ce67efd3baa2df9','','[]','["default","g"]',3);
CREATE TABLE cluster_members_config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    cluster_member_id INTEGER NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (cluster_member_id, key),
    FOREIGN KEY (cluster_member_id) REFERENCES cluster_members (id) ON DELETE CASCADE
);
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
CREATE TABLE cluster_groups (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    name TEXT NOT NULL,
    description TEXT NOT NULL,
    revision INTEGER NOT NULL,
    UNIQUE (name)
);
INSERT INTO "cluster_groups"("id","name","description","revision") VALUES(1,'default','Default cluster group',0);
INSERT INTO "cluster_groups"("id","name","description","revision") VALUES(2,'g','',3);
CREATE TABLE cluster_groups_config (
    id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL,
    cluster_group_id INTEGER NOT NULL,
    key TEXT NOT NULL,
    value TEXT NOT NULL,
    UNIQUE (cluster_group_id, key),
    FOREIGN KEY (cluster_group_id) REFERENCES cluster_groups (id) ON DELETE CASCADE
);
INSERT INTO "cluster_groups_config"("id","cluster_group_id","key","value") VALUES(1,2,'user.a','b');
DELETE FROM sqlite_sequence;
INSERT INTO "sqlite_sequence"("name","seq") VALUES('projects',2);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('projects_config',11);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('cluster_groups',2);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('cluster_members',1);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('config',2);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('cluster_groups_config',1);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('cluster_members_config',0);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('networks',2);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('networks_config',10);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('networks_load_balancers',2);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('networks_load_balancers_config',2);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('networks_external_addresses',3);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('networks_forwards',1);
INSERT INTO "sqlite_sequence"("name","seq") VALUES('networks_forwards_config',1);
COMMIT;

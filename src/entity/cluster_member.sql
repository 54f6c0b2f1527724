-- Named queries on the members of the cluster.

-- name: served.get_members :many row=member_address scan=cluster_members
-- columns: name text, address text
SELECT CAST(name AS TEXT) AS name, CAST(address AS TEXT) AS address FROM cluster_members;

-- name: traffic_member.objects :many row=member_state scan=cluster_members
-- columns: id integer, name text, is_evacuated bool
SELECT id, CAST(name AS TEXT) AS name, state = 'evacuated' AS is_evacuated FROM cluster_members
ORDER BY id;

-- Counts the members that have joined after the one with ID. Ids only grow.
-- name: schema.count_members :one scan=cluster_members
-- params: id integer
-- columns: count integer
SELECT count(*) FROM cluster_members WHERE id > :id;

-- The others are for a recovery (daemon/recover.h), which runs on every version of the schema.

-- name: recover.has_members :one scan=sqlite_master
-- columns: has_table bool
SELECT EXISTS (SELECT 1 FROM sqlite_master WHERE name = 'cluster_members');

-- name: recover.get_own :optional row=own_member
-- params: id integer
-- columns: name text, address text, raft_address text
SELECT CAST(name AS TEXT) AS name, CAST(address AS TEXT) AS address,
    CAST(raft_address AS TEXT) AS raft_address
FROM cluster_members WHERE id = :id;

-- name: recover.delete_others :deferred scan=cluster_members
-- params: id integer
DELETE FROM cluster_members WHERE id <> :id;

-- name: recover.delete_tokens :deferred
DELETE FROM cluster_tokens;

-- name: recover.set_fingerprint :deferred
-- params: fingerprint text
UPDATE clusters SET fingerprint = :fingerprint WHERE id = 1;

-- The only member must be a voter, whatever its role was.
-- name: recover.update_own :deferred
-- params: id integer, key_pin text, revision integer
UPDATE cluster_members SET key_pin = :key_pin, next_key_pin = '', state = '',
    roles = CASE WHEN roles LIKE '%database-client%' THEN '[]' ELSE roles END, revision = :revision
WHERE id = :id;

-- Ids must never be reused, not even that of a member whose record is missing in the log.
-- name: recover.raise_sequence :deferred scan=sqlite_sequence
-- params: highest_id integer
UPDATE sqlite_sequence SET seq = max(seq, :highest_id) WHERE name = 'cluster_members';

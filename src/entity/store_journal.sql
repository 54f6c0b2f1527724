-- Named queries on the store's revision, its request ids (store/journal.h) and the schema's version.

-- name: store_revision.get :optional
-- columns: revision integer
SELECT revision FROM store_revision WHERE id = 1;

-- name: store_revision.set :deferred
-- params: revision integer
UPDATE store_revision SET revision = :revision WHERE id = 1;

-- Repeats WRITES (db/recording_format.h). SQLite calls the function only if the revision is BEFORE.
-- name: store_revision.commit :alone function=lbstate_write
-- params: writes blob, revision integer, before integer
UPDATE store_revision SET revision = lbstate_write(:writes, :revision)
WHERE id = 1 AND revision = :before;

-- Applies STEP (db/vacuum_format.h). The function returns 0, so no row changes.
-- name: store_revision.vacuum :alone function=lbstate_vacuum
-- params: step blob, digest integer
UPDATE store_revision SET revision = revision WHERE id = 1 AND lbstate_vacuum(:step, :digest);

-- name: store_revision.get_history :optional row=store_position since=2
-- columns: history text, revision integer
SELECT history, revision FROM store_revision WHERE id = 1;

-- name: store_revision.has_history :one
-- columns: has_history bool
SELECT EXISTS (SELECT 1 FROM pragma_table_info('store_revision') WHERE name = 'history');

-- name: store_revision.renew_history :deferred since=2
-- params: history text
UPDATE store_revision SET history = :history WHERE id = 1;

-- name: store_requests.find :optional row=request_result
-- params: revision integer, id text
-- columns: result text, key_note text?
SELECT result, key_note FROM store_requests WHERE revision = :revision AND id = :id;

-- name: store_requests.find until=4
SELECT result, CAST(NULL AS TEXT) AS key_note FROM store_requests
WHERE revision = :revision AND id = :id;

-- name: store_requests.get :many row=request_id_row
-- params: after integer, n_rows integer
-- columns: revision integer, id text, is_short_lived bool
SELECT revision, id, is_short_lived IS TRUE AS is_short_lived FROM store_requests
WHERE revision > :after ORDER BY revision LIMIT :n_rows;

-- name: store_requests.get until=4
SELECT revision, id, 0 AS is_short_lived FROM store_requests
WHERE revision > :after ORDER BY revision LIMIT :n_rows;

-- Returns 0 if there is no request.
-- name: store_requests.get_oldest :one
-- columns: revision integer
SELECT coalesce(min(revision), 0) FROM store_requests;

-- Returns the latest time of a change, or 0. Leaders' clocks differ, so that needn't be the last row's.
-- name: store_requests.get_newest_time :one scan=store_requests
-- columns: time_s integer
SELECT CAST(coalesce(max(committed_at), 0) AS INTEGER) FROM store_requests;

-- name: store_requests.find_short_lived :optional since=4
-- params: first integer
-- columns: revision integer
SELECT revision FROM store_requests WHERE revision >= :first AND is_short_lived
ORDER BY revision LIMIT 1;

-- name: store_requests.create :unread
-- params: id text, revision integer, result text, now_s integer, key_note text?, is_short_lived bool
INSERT INTO store_requests (id, revision, result, committed_at, key_note, is_short_lived)
VALUES (:id, :revision, :result, :now_s, :key_note, :is_short_lived);

-- name: store_requests.create until=4
INSERT INTO store_requests (id, revision, result, committed_at)
VALUES (:id, :revision, :result, :now_s);

-- Deletes up to N_ROWS, but not the newest. The engine's SQLite may be built without DELETE ... LIMIT.
-- name: store_requests.prune :exec
-- params: last integer, n_rows integer
DELETE FROM store_requests WHERE revision IN (SELECT revision FROM store_requests
    WHERE revision <= :last AND revision < (SELECT revision FROM store_revision WHERE id = 1)
    ORDER BY revision LIMIT :n_rows);

-- Returns no row if N_ROWS or fewer are left.
-- name: store_requests.find_end_of_part :optional
-- params: after integer, last integer, n_rows integer
-- columns: revision integer
SELECT revision FROM store_requests WHERE revision > :after AND revision <= :last
ORDER BY revision LIMIT 1 OFFSET :n_rows;

-- name: store_requests.prune_short_lived :deferred since=4
-- params: first integer, last integer
DELETE FROM store_requests WHERE revision >= :first AND revision <= :last AND is_short_lived
    AND revision < (SELECT revision FROM store_revision WHERE id = 1);

-- name: schema.exists :one scan=sqlite_master
-- columns: has_table bool
SELECT EXISTS (SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = 'schema');

-- name: schema.get_version :one
-- columns: version integer?
SELECT max(version) FROM schema;

-- Returns the time of the last update. There is none if the database was created with its schema.
-- name: schema.get_update_time :optional
-- columns: time text
SELECT substr(updated_at, 1, 19) || 'Z' FROM schema
WHERE version > (SELECT min(version) FROM schema) ORDER BY version DESC LIMIT 1;

-- name: schema.create :exec
-- params: version integer, time text
INSERT INTO schema (version, updated_at) VALUES (:version, :time);

-- Returns a trigger or a table that an update no longer needs, and the key of a table's rows. Triggers
-- come first, because they refer to the tables.
-- name: schema.find_leftover :optional row=schema_leftover scan=m sort=allowed
-- columns: type text, name text, row_key text?
SELECT CAST(type AS TEXT) AS type, CAST(name AS TEXT) AS name,
    CAST(coalesce((SELECT 'rowid' FROM pragma_table_list(m.name) WHERE wr = 0),
        (SELECT group_concat(name, ', ') FROM pragma_table_info(m.name) WHERE pk > 0)) AS TEXT)
        AS row_key
FROM sqlite_master AS m
WHERE type IN ('trigger', 'table') AND substr(name, 1, 15) = 'lbstate_update_'
ORDER BY m.type DESC, rowid DESC LIMIT 1;

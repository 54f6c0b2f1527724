-- Named queries on the change log (store/change_log.h). A routine entry is one without events.

-- name: store_changes.create :unread since=4 limit=newest
-- params: revision integer, size integer, events_size integer, changes_size integer, packed blob,
-- params: routine_size integer, logged_at integer, formers_size integer, formers blob
INSERT INTO store_changes (revision, position, events_size, changes_size, packed, routine_position,
    logged_at, formers_size, formers)
VALUES (:revision,
    coalesce((SELECT position FROM store_changes AS newest ORDER BY revision DESC LIMIT 1), 0) + :size,
    :events_size, :changes_size, :packed,
    coalesce((SELECT routine_position FROM store_changes AS newest ORDER BY revision DESC LIMIT 1), 0)
        + :routine_size,
    :logged_at, :formers_size, :formers);

-- name: store_changes.create until=5 limit=newest
INSERT INTO store_changes (revision, position, events_size, changes_size, packed)
VALUES (:revision,
    coalesce((SELECT position FROM store_changes AS newest ORDER BY revision DESC LIMIT 1), 0) + :size,
    :events_size, :changes_size, :packed);

-- The same for an entry that counts for the quota of PROJECT.
-- name: store_changes.create_in_share :unread since=6 limit=newest
-- params: revision integer, size integer, events_size integer, changes_size integer, packed blob,
-- params: logged_at integer, formers_size integer, formers blob, project text
INSERT INTO store_changes (revision, position, events_size, changes_size, packed, routine_position,
    logged_at, formers_size, formers, project, project_position)
VALUES (:revision,
    coalesce((SELECT position FROM store_changes AS newest ORDER BY revision DESC LIMIT 1), 0) + :size,
    :events_size, :changes_size, :packed,
    coalesce((SELECT routine_position FROM store_changes AS newest ORDER BY revision DESC LIMIT 1), 0)
        + :size,
    :logged_at, :formers_size, :formers, :project,
    coalesce((SELECT max(project_position) FROM store_changes WHERE project = :project), 0) + :size);

-- Returns the newest entry up to REVISION.
-- name: store_changes.get_older :optional row=packed_entry since=5
-- params: revision integer
-- columns: revision integer, events_size integer, changes_size integer, packed blob,
-- columns: logged_at integer, formers_size integer, formers blob
SELECT revision, events_size, changes_size, packed, logged_at, formers_size,
    CAST(coalesce(formers, '') AS BLOB) AS formers
FROM store_changes WHERE revision <= :revision ORDER BY revision DESC LIMIT 1;

-- Leaves out the times and the former records.
-- name: store_changes.get_page :many row=packed_changes since=4
-- params: after integer, last integer
-- columns: revision integer, events_size integer, changes_size integer, packed blob
SELECT revision, events_size, changes_size, packed FROM store_changes
WHERE revision > :after AND revision <= :last ORDER BY revision;

-- Reads no entry's texts, so that a page of large entries doesn't load more than it needs.
-- name: store_changes.get_positions :many row=change_position since=4
-- params: after integer, last integer
-- columns: revision integer, position integer
SELECT revision, position FROM store_changes
WHERE revision > :after AND revision <= :last ORDER BY revision;

-- Returns 0 if the log is empty.
-- name: store_changes.get_oldest :one since=4
-- columns: revision integer
SELECT coalesce(min(revision), 0) FROM store_changes;

-- Deletes the oldest entries while those that aren't routine have more than SIZE bytes: at most
-- MAX_ROWS and MAX_SIZE of them.
-- name: store_changes.prune :exec since=4 limit=newest,oldest
-- params: size integer, max_rows integer, max_size integer
DELETE FROM store_changes WHERE revision <= (SELECT max(revision)
    FROM (SELECT revision, position - routine_position AS reached FROM store_changes AS oldest
        ORDER BY revision LIMIT :max_rows)
    WHERE reached <= min(
        (SELECT position - routine_position FROM store_changes AS newest
            ORDER BY revision DESC LIMIT 1) - :size,
        (SELECT position - routine_position FROM store_changes AS oldest
            ORDER BY revision LIMIT 1) + :max_size));

-- name: store_changes.prune until=5 limit=newest,oldest
DELETE FROM store_changes WHERE revision <= (SELECT max(revision)
    FROM (SELECT revision, position FROM store_changes AS oldest ORDER BY revision LIMIT :max_rows)
    WHERE position <= min(
        (SELECT position FROM store_changes AS newest ORDER BY revision DESC LIMIT 1) - :size,
        (SELECT position FROM store_changes AS oldest ORDER BY revision LIMIT 1) + :max_size));

-- Returns the last revision of the part after AFTER that is too old for routine entries.
-- name: store_changes.find_part :one since=5 limit=newest
-- params: after integer, size integer, max_rows integer, max_size integer
-- columns: revision integer
SELECT coalesce(max(revision), :after)
FROM (SELECT revision, position FROM store_changes WHERE revision > :after
    ORDER BY revision LIMIT :max_rows)
WHERE position <= (SELECT position FROM store_changes AS newest ORDER BY revision DESC LIMIT 1) - :size
    AND position <= coalesce((SELECT min(position)
        FROM (SELECT position, events_size FROM store_changes WHERE revision > :after
            ORDER BY revision LIMIT :max_rows)
        WHERE events_size = 0) + :max_size, position);

-- name: store_changes.prune_routine :exec since=5
-- params: after integer, last integer
DELETE FROM store_changes WHERE revision > :after AND revision <= :last AND events_size = 0;

-- Deletes each project's entries up to LAST that exceed its QUOTA. The names come from the log's own
-- index, because a project may be gone or renamed.
-- name: store_changes.prune_shares :exec since=6 scan=named
-- params: last integer, quota integer, max_rows integer, max_size integer
DELETE FROM store_changes WHERE revision IN (
    WITH RECURSIVE shares (name) AS (
        SELECT min(project) FROM store_changes WHERE project IS NOT NULL
        UNION ALL
        SELECT (SELECT min(project) FROM store_changes AS named WHERE project > name) FROM shares
        WHERE name IS NOT NULL)
    SELECT revision FROM shares CROSS JOIN store_changes
    WHERE project = name AND +revision <= :last AND project_position <= min(
        (SELECT max(project_position) FROM store_changes WHERE project = name) - :quota,
        (SELECT min(project_position) FROM store_changes WHERE project = name) + :max_size)
    LIMIT :max_rows);

-- True: a trigger's text isn't part of SCHEMA_SQL.
-- name: store_changes.find_trigger :one scan=sqlite_master
-- params: schema_sql text
-- columns: has_other bool
SELECT EXISTS (SELECT 1 FROM sqlite_master WHERE type = 'trigger' AND instr(:schema_sql, sql) = 0);

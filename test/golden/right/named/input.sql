-- This comment belongs to no query.

-- Adds a parcel; this */ ends no comment.
-- name: parcel.add :exec
-- params: name text, weight real, label blob,
-- params: note text?, is_fragile bool
INSERT INTO parcels (name, weight, label, note, is_fragile)
VALUES (:name, :weight, :label, :note, :is_fragile);

-- name: parcel.add until=2
INSERT INTO parcels (name, weight, label, note) VALUES (:name, :weight, :label, :note);

-- name: parcel.get :one row=parcel
-- params: name text
-- columns: id integer, name text, weight real, label blob, note text?
SELECT id, name, weight, label, note /* All but the flag; */ FROM parcels -- It's new;
WHERE name = :name;

-- name: parcel.after :many row=parcel
-- params: id integer?, n_rows integer
SELECT id, name, weight, label, note FROM parcels WHERE id > coalesce(:id, 0) ORDER BY id LIMIT :n_rows;

-- name: parcel.is_fragile :optional since=2
-- params: name text
-- columns: is_fragile bool
SELECT is_fragile FROM parcels WHERE name = :name;

-- name: parcel.fragile_names :many since=2 index=parcels_fragile
-- params: first text
-- columns: name text
SELECT name FROM parcels WHERE is_fragile AND name >= :first LIMIT 2;

-- name: parcel.heaviest :many scan=parcels sort=allowed
-- params: except json
-- columns: name text
SELECT name || ' "it''s" \ ??/ :x;' FROM parcels
WHERE name NOT IN (SELECT value FROM json_each(:except)) ORDER BY weight DESC;

-- name: parcel.delete :deferred
-- params: name text
DELETE FROM parcels WHERE name = :name;

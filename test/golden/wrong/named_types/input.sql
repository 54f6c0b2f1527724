-- name: item.compared :one
-- params: id text, name integer
-- columns: size integer
SELECT size FROM items AS i WHERE i.owner_id = :id AND :name = i.name;

-- name: item.set :exec
-- params: size text
UPDATE items SET size = :size WHERE id = 1;

-- name: item.inserted :exec
-- params: name text, size text
INSERT INTO items (owner_id, name, size) VALUES (coalesce(1, 2), :name, :size);

-- name: item.count :one
-- columns: name text
SELECT name, size FROM items WHERE id = 1;

-- name: item.columns :one row=item
-- columns: size integer, name text, id text, note text, twice text, cast integer, unknown integer
SELECT name, size, id, note, size * 2 AS twice, CAST(size AS TEXT) AS "cast", NULL AS unknown
FROM items WHERE id = 1;

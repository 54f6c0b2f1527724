-- name: item.misspelled :one
-- params: id integer
-- columns: name text
SELECT name FROM items
WHERE id = :id AND sise > 0;

-- name: item.reads :exec
SELECT 1;

-- name: item.writes :one
-- columns: id integer
DELETE FROM items;

-- name: item.random :exec
UPDATE items SET size = random() WHERE id = 1;

-- name: item.unnamed :exec
-- params: name text
INSERT INTO owners VALUES (NULL, :name);

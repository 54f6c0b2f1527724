-- name: item.by_size :many
-- params: size integer
-- columns: name text
SELECT name FROM items AS i WHERE size = :size;

-- name: item.other_table :many scan=owners
-- columns: name text
SELECT items.name FROM owners CROSS JOIN items ON items.size = owners.id;

-- name: item.sorted :many
-- params: owner_id integer
-- columns: name text
SELECT name FROM items WHERE owner_id = :owner_id ORDER BY size;

-- name: item.range :many
-- params: id integer
-- columns: name text
SELECT name FROM items WHERE id > :id;

-- name: item.indexed :many index=items_large
-- params: owner_id integer
-- columns: name text
SELECT name FROM items WHERE owner_id = :owner_id AND size > 100;

-- name: item.needless :one scan=items
-- columns: name text
SELECT name FROM items WHERE id = 1;

-- name: item.limited :many limit=items
-- columns: name text
SELECT name FROM items LIMIT 1000;

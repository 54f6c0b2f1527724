SELECT 1;

-- name: item.bare

-- name: Item.Upper :exec
DELETE FROM items;

-- name: item.kind :first
-- columns: id integer
SELECT 1;

-- name: item.options :one scan sort=yes since=0 row=Big
-- columns: id integer
SELECT 1;

-- name: item.values :one row=values
-- params: id, name
-- params: size int, label blob?, size integer, tx text, ret_row text
-- columns: id integer, name text
SELECT 1;

-- name: item.again :one row=values
-- columns: id integer
SELECT 1;

-- name: item_again :one
SELECT 1;

-- name: item.no_struct :many
-- columns: id integer, name text
SELECT 1;

-- name: item.write :exec
-- columns: id integer
DELETE FROM items;

-- name: item.delete :exec
-- params: id integer, name text
DELETE FROM items WHERE id = :id;

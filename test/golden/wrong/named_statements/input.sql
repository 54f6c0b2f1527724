-- name: item.params :exec
DELETE FROM items WHERE id = :id OR id = ? OR id = @id OR id = $id;

-- name: item.braces :exec
{DELETE FROM $T};

-- name: item.older :exec since=2
DELETE FROM items;

-- name: item.older until=2 since=1
DELETE FROM items;

-- name: item.no_end :exec
DELETE FROM items

-- name: item.empty :exec

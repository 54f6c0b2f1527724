-- name: item.size :one
-- columns: size integer
SELECT size FROM items WHERE id = 1;

-- name: item.future :exec since=3
DELETE FROM items WHERE id = 1;

-- name: item.no_kinds :exec kinds=network
{DELETE FROM $T;};

-- name: item.outside :alone kinds=network
{DELETE FROM $T;};

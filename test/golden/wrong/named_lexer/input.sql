-- name: item.a :many
-- columns: name text
SELECT 'open FROM items
;
/* open

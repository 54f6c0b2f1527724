-- The parts of which there are fewest, if that is less than MINIMUM.
-- name: part.scarce :many row=scarce_part
-- params: minimum integer
-- columns: name text, stock integer
SELECT name, stock FROM parts WHERE stock < :minimum ORDER BY stock LIMIT 10;

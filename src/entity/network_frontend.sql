-- Named queries on load balancers, forwards and floating addresses. A pattern that looks for a key in
-- JSON can't match a user's text, because the quotes of that are escaped.

-- name: network_address.count_all :one scan=networks_addresses
-- columns: count integer
SELECT count(*) FROM networks_addresses;

-- Returns a frontend of the network that has traffic.staged.
-- name: dependents.staged :optional kinds=network since=8
-- params: network_id integer
-- columns: listen_address text
{SELECT CAST(listen_address AS TEXT) FROM $T
WHERE network_id = :network_id AND json_valid(config)
    AND json_extract(config, '$."traffic.staged"') != ''; UNION ALL}
LIMIT 1;

-- Returns the addresses that lead to a node: the floating ones, and those with traffic.other_ports=node.
-- name: store.floating_addresses :many scan=networks_addresses,r
-- columns: listen_address text
SELECT CAST(listen_address AS TEXT) FROM networks_addresses
UNION ALL
SELECT CAST(listen_address AS TEXT) FROM networks_load_balancers AS r
WHERE CASE WHEN json_valid(r.config)
    THEN json_extract(r.config, '$."traffic.other_ports"') END = 'node';

-- Returns those of them that are in TARGETS.
-- name: store.floating_addresses_among :many
-- params: targets json
-- columns: listen_address text
SELECT CAST(s.address AS TEXT)
FROM json_each(:targets) AS target
CROSS JOIN networks_served_addresses AS s ON s.address = target.value
WHERE EXISTS (SELECT 1 FROM networks_addresses AS a
        WHERE a.network_id = s.network_id AND a.listen_address = s.address)
    OR EXISTS (SELECT 1 FROM networks_load_balancers AS r
        WHERE r.network_id = s.network_id AND r.listen_address = s.address
            AND CASE WHEN json_valid(r.config)
                THEN json_extract(r.config, '$."traffic.other_ports"') END = 'node');

-- Returns the next load balancers after the one with the id AFTER, by the ids of their networks and
-- then by their addresses. JSON has the columns with targets, one after the other.
-- name: targets.of_load_balancers :many row=target_row
-- params: after integer?, project text?, network text?, network_id integer?
-- columns: id integer, network_id integer, project text, network text, listen_address text, json text
SELECT r.id, n.id AS network_id, CAST(p.name AS TEXT) AS project, CAST(n.name AS TEXT) AS network,
    CAST(r.listen_address AS TEXT) AS listen_address, CAST(r.backends AS TEXT) AS json
FROM networks AS n CROSS JOIN projects AS p ON p.id = n.project_id
CROSS JOIN networks_load_balancers AS r ON r.network_id = n.id AND r.listen_address > coalesce(
    (SELECT listen_address FROM networks_load_balancers WHERE id = :after AND network_id = n.id), '')
WHERE n.id BETWEEN coalesce((SELECT network_id FROM networks_load_balancers WHERE id = :after),
        :network_id, -9223372036854775807) AND coalesce(:network_id, 9223372036854775807)
    AND (:project IS NULL OR p.name = :project) AND (:network IS NULL OR n.name = :network)
ORDER BY n.id, r.listen_address LIMIT 64;

-- The same for forwards.
-- name: targets.of_forwards :many row=target_row
-- params: after integer?, project text?, network text?, network_id integer?
SELECT r.id, n.id AS network_id, CAST(p.name AS TEXT) AS project, CAST(n.name AS TEXT) AS network,
    CAST(r.listen_address AS TEXT) AS listen_address, CAST(r.config || r.ports AS TEXT) AS json
FROM networks AS n CROSS JOIN projects AS p ON p.id = n.project_id
CROSS JOIN networks_forwards AS r ON r.network_id = n.id AND r.listen_address > coalesce(
    (SELECT listen_address FROM networks_forwards WHERE id = :after AND network_id = n.id), '')
WHERE n.id BETWEEN coalesce((SELECT network_id FROM networks_forwards WHERE id = :after),
        :network_id, -9223372036854775807) AND coalesce(:network_id, 9223372036854775807)
    AND (:project IS NULL OR p.name = :project) AND (:network IS NULL OR n.name = :network)
ORDER BY n.id, r.listen_address LIMIT 64;

-- Returns the frontends that may have traffic.with, traffic.prefer or traffic.staged. The pattern has
-- the first four letters of these keys, and spares the parsing of most configs.
-- name: traffic_ties.all :many row=tie_row kinds=network since=5 scan=f
-- columns: address text, with_address text, prefer text, staged text, project text, network text,
-- columns: kind text
{SELECT CAST(f.listen_address AS TEXT) AS address,
    CAST(coalesce(json_extract(f.config, '$."traffic.with"'), '') AS TEXT) AS with_address,
    CAST(coalesce(json_extract(f.config, '$."traffic.prefer"'), '') AS TEXT) AS prefer,
    CAST(coalesce(json_extract(f.config, '$."traffic.staged"'), '') AS TEXT) AS staged,
    CAST(p.name AS TEXT) AS project, CAST(n.name AS TEXT) AS network, CAST('$K' AS TEXT) AS kind
FROM $T AS f
CROSS JOIN networks_served_addresses AS s ON s.address = f.listen_address AND s.network_id = f.network_id
CROSS JOIN networks AS n ON n.id = f.network_id CROSS JOIN projects AS p ON p.id = n.project_id
WHERE f.config GLOB '*.[psw][irt][aet][fgh]*' AND json_valid(f.config); UNION ALL};

-- The same for one address.
-- name: traffic_ties.one :optional row=tie_row kinds=network since=5
-- params: network_id integer, address text
{SELECT CAST(f.listen_address AS TEXT) AS address,
    CAST(coalesce(json_extract(f.config, '$."traffic.with"'), '') AS TEXT) AS with_address,
    CAST(coalesce(json_extract(f.config, '$."traffic.prefer"'), '') AS TEXT) AS prefer,
    CAST(coalesce(json_extract(f.config, '$."traffic.staged"'), '') AS TEXT) AS staged,
    CAST(p.name AS TEXT) AS project, CAST(n.name AS TEXT) AS network, CAST('$K' AS TEXT) AS kind
FROM $T AS f
CROSS JOIN networks_served_addresses AS s ON s.address = f.listen_address AND s.network_id = f.network_id
CROSS JOIN networks AS n ON n.id = f.network_id CROSS JOIN projects AS p ON p.id = n.project_id
WHERE f.network_id = :network_id AND f.listen_address = :address
    AND f.config GLOB '*.[psw][irt][aet][fgh]*' AND json_valid(f.config); UNION ALL};

-- Counts the backends that have a state, a weight or the flag backup. Each list of ids has the first
-- N_LISTED load balancers with such a backend. The stored JSON has these members only if they haven't
-- their defaults. GLOB is faster than instr(), above all if it begins with a rare character.
-- name: marked_backends.scan :one row=mark_counts scan=networks_load_balancers
-- params: n_listed integer
-- columns: n_inactive integer, inactive_ids json, n_weighted integer, weighted_ids json,
-- columns: n_backups integer, backup_ids json
WITH marked AS MATERIALIZED (SELECT id,
        (length(backends) - length(replace(backends, '"state":', ''))) / 8 AS n_inactive,
        (length(backends) - length(replace(backends, '"weight":', ''))) / 9 AS n_weighted,
        (length(backends) - length(replace(backends, '"backup":', ''))) / 9 AS n_backups
    FROM networks_load_balancers
    WHERE backends GLOB '*weight":*' OR backends GLOB '*state":*' OR backends GLOB '*kup":*')
SELECT coalesce(sum(n_inactive), 0) AS n_inactive,
    (SELECT json_group_array(id) FROM (SELECT id FROM marked WHERE n_inactive > 0 LIMIT :n_listed))
        AS inactive_ids,
    coalesce(sum(n_weighted), 0) AS n_weighted,
    (SELECT json_group_array(id) FROM (SELECT id FROM marked WHERE n_weighted > 0 LIMIT :n_listed))
        AS weighted_ids,
    coalesce(sum(n_backups), 0) AS n_backups,
    (SELECT json_group_array(id) FROM (SELECT id FROM marked WHERE n_backups > 0 LIMIT :n_listed))
        AS backup_ids
FROM marked;

-- Returns the backends with KEY of the load balancers with IDS.
-- name: marked_backends.list :many row=marked_row
-- params: ids json, key text, n_listed integer
-- columns: project text, network text, address text, name text, state text, weight integer,
-- columns: is_backup bool
SELECT CAST(p.name AS TEXT) AS project, CAST(n.name AS TEXT) AS network,
    CAST(l.listen_address AS TEXT) AS address,
    CAST(coalesce(json_extract(b.value, '$.name'), '') AS TEXT) AS name,
    CAST(coalesce(json_extract(b.value, '$.state'), 'active') AS TEXT) AS state,
    CAST(coalesce(json_extract(b.value, '$.weight'), 1) AS INTEGER) AS weight,
    CAST(json_extract(b.value, '$.backup') IS TRUE AS INTEGER) AS is_backup
FROM networks_load_balancers AS l CROSS JOIN networks AS n ON n.id = l.network_id
CROSS JOIN projects AS p ON p.id = n.project_id
CROSS JOIN json_each(iif(json_valid(l.backends), l.backends, '[]')) AS b
WHERE l.id IN (SELECT value FROM json_each(:ids)) AND b.type = 'object' AND instr(b.value, :key)
LIMIT :n_listed;

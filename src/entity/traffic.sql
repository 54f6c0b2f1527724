-- Named queries on holders, health and problems (doc/development/traffic-protocol.md).

-- Returns all that is stored for an address. Without a holder, the numbers are 0 and the member is "".
-- name: traffic_address.one :one row=address_state kinds=network since=8
-- params: network_id integer, address text
-- columns: network_id integer, address text, has_record bool, has_holder bool, has_health bool,
-- columns: member_id integer, member text, since integer, is_stranded bool, revision integer
WITH k (id, address) AS (VALUES (:network_id, :address))
SELECT k.id AS network_id, k.address,
    {EXISTS (SELECT 1 FROM $T WHERE network_id = k.id AND listen_address = k.address); OR} AS has_record,
    h.id IS NOT NULL AS has_holder,
    EXISTS (SELECT 1 FROM traffic_health WHERE network_id = k.id AND listen_address = k.address)
        AS has_health,
    CAST(coalesce(h.member_id, 0) AS INTEGER) AS member_id,
    CAST(coalesce(h.member, '') AS TEXT) AS member, CAST(coalesce(h.since, 0) AS INTEGER) AS since,
    h.stranded IS TRUE AS is_stranded, CAST(coalesce(h.revision, 0) AS INTEGER) AS revision
FROM k LEFT JOIN traffic_holders AS h ON h.network_id = k.id AND h.listen_address = k.address;

-- The same for the next N_ROWS addresses that have a record, a holder or a health.
-- name: traffic_address.page :many row=address_state kinds=network since=8 sort=allowed
-- params: network_id integer, address text, n_rows integer
WITH k (id, address) AS (
    {SELECT network_id, listen_address FROM $T
    WHERE (network_id, listen_address) > (:network_id, :address) AND typeof(network_id) = 'integer'
        AND typeof(listen_address) = 'text' AND length(CAST(listen_address AS BLOB)) < 64; UNION}
    UNION SELECT network_id, listen_address FROM traffic_holders
    WHERE (network_id, listen_address) > (:network_id, :address) AND typeof(network_id) = 'integer'
        AND typeof(listen_address) = 'text' AND length(CAST(listen_address AS BLOB)) < 64
    UNION SELECT network_id, listen_address FROM traffic_health
    WHERE (network_id, listen_address) > (:network_id, :address) AND typeof(network_id) = 'integer'
        AND typeof(listen_address) = 'text' AND length(CAST(listen_address AS BLOB)) < 64
    ORDER BY 1, 2 LIMIT :n_rows)
SELECT k.id AS network_id, k.address,
    {EXISTS (SELECT 1 FROM $T WHERE network_id = k.id AND listen_address = k.address); OR} AS has_record,
    h.id IS NOT NULL AS has_holder,
    EXISTS (SELECT 1 FROM traffic_health WHERE network_id = k.id AND listen_address = k.address)
        AS has_health,
    CAST(coalesce(h.member_id, 0) AS INTEGER) AS member_id,
    CAST(coalesce(h.member, '') AS TEXT) AS member, CAST(coalesce(h.since, 0) AS INTEGER) AS since,
    h.stranded IS TRUE AS is_stranded, CAST(coalesce(h.revision, 0) AS INTEGER) AS revision
FROM k LEFT JOIN traffic_holders AS h ON h.network_id = k.id AND h.listen_address = k.address
ORDER BY k.id, k.address;

-- name: traffic_address.any :one limit=traffic_holders,traffic_health
-- columns: has_any bool
SELECT EXISTS (SELECT 1 FROM traffic_holders) OR EXISTS (SELECT 1 FROM traffic_health);

-- name: record_scan.holder_and_health :one row=traffic_ids
-- params: network_id integer, address text
-- columns: holder_id integer?, health_id integer?
SELECT (SELECT id FROM traffic_holders WHERE network_id = :network_id AND listen_address = :address)
        AS holder_id,
    (SELECT id FROM traffic_health WHERE network_id = :network_id AND listen_address = :address)
        AS health_id;

-- name: traffic_member.count :many row=held_count scan=traffic_holders sort=allowed
-- params: with_stranded bool
-- columns: member_id integer, n_held integer
SELECT CAST(member_id AS INTEGER) AS member_id, count(*) AS n_held FROM traffic_holders
WHERE :with_stranded OR NOT stranded GROUP BY member_id;

-- name: traffic_places.addresses :many row=holding_row scan=h
-- params: addresses json
-- columns: network_id integer, project text, network text, address text, member_id integer,
-- columns: is_stranded bool
SELECT n.id AS network_id, CAST(p.name AS TEXT) AS project, CAST(n.name AS TEXT) AS network,
    CAST(h.listen_address AS TEXT) AS address, CAST(h.member_id AS INTEGER) AS member_id,
    h.stranded IS TRUE AS is_stranded
FROM traffic_holders AS h CROSS JOIN networks AS n ON n.id = h.network_id
CROSS JOIN projects AS p ON p.id = n.project_id
WHERE h.listen_address IN (SELECT value FROM json_each(:addresses));

-- Leaves out the networks with BGP.
-- name: traffic_places.member :many row=holding_row scan=h
-- params: member_id integer, only_stranded bool, n_rows integer
SELECT n.id AS network_id, CAST(p.name AS TEXT) AS project, CAST(n.name AS TEXT) AS network,
    CAST(h.listen_address AS TEXT) AS address, CAST(h.member_id AS INTEGER) AS member_id,
    h.stranded IS TRUE AS is_stranded
FROM traffic_holders AS h CROSS JOIN networks AS n ON n.id = h.network_id
CROSS JOIN projects AS p ON p.id = n.project_id
WHERE h.member_id = :member_id AND (h.stranded IS TRUE) >= :only_stranded
    AND NOT EXISTS (SELECT 1 FROM networks_config
        WHERE network_id = n.id AND key = 'traffic.announce' AND value IN ('bgp', 'bgp-routes'))
LIMIT :n_rows;

-- Returns the members' load balancers of which a port may lack a backend: one is offline or has a
-- state, or the port's list is empty. A user's text can't match, because its quotes are escaped.
-- name: traffic_places.suspects :many row=holding_row scan=traffic_health,networks_load_balancers
-- params: member_ids json, n_rows integer
WITH suspect (network_id, listen_address) AS MATERIALIZED (
    SELECT network_id, listen_address FROM traffic_health WHERE n_offline > 0
    UNION SELECT network_id, listen_address FROM networks_load_balancers
    WHERE backends GLOB '*state":*' OR ports GLOB '*_backend":[[]]*' OR ports GLOB '*_backend":null*')
SELECT n.id AS network_id, CAST(p.name AS TEXT) AS project, CAST(n.name AS TEXT) AS network,
    CAST(h.listen_address AS TEXT) AS address, CAST(h.member_id AS INTEGER) AS member_id,
    CAST(0 AS INTEGER) AS is_stranded
FROM suspect CROSS JOIN traffic_holders AS h USING (network_id, listen_address)
CROSS JOIN networks AS n ON n.id = h.network_id CROSS JOIN projects AS p ON p.id = n.project_id
WHERE h.member_id IN (SELECT value FROM json_each(:member_ids)) AND NOT h.stranded LIMIT :n_rows;

-- name: traffic_summary.count :one row=address_counts kinds=network since=4
-- params: network_id integer
-- columns: n_addresses integer, n_unheld integer
SELECT count(*) AS n_addresses, coalesce(sum(h.stranded IS NOT 0), 0) AS n_unheld
FROM ({SELECT listen_address FROM $T WHERE network_id = :network_id; UNION ALL}) AS r
LEFT JOIN traffic_holders AS h ON h.network_id = :network_id AND h.listen_address = r.listen_address;

-- name: traffic_summary.addresses :many row=listed_address kinds=network since=4
-- params: network_id integer, are_unheld bool, n_rows integer
-- columns: address text, member text, since integer, is_stranded bool, is_floating bool
SELECT CAST(r.listen_address AS TEXT) AS address, CAST(coalesce(h.member, '') AS TEXT) AS member,
    CAST(coalesce(h.since, 0) AS INTEGER) AS since, h.stranded IS TRUE AS is_stranded,
    r.source = 'networks_addresses' AS is_floating
FROM ({SELECT listen_address, '$T' AS source FROM $T WHERE network_id = :network_id; UNION ALL}) AS r
LEFT JOIN traffic_holders AS h ON h.network_id = :network_id AND h.listen_address = r.listen_address
WHERE (h.stranded IS NOT 0) = :are_unheld LIMIT :n_rows;

-- A record is checked if it has healthcheck=true, or if each entry of its ports has such a key; an
-- entry has at most one. A user's text can't match, because its quotes are escaped.
-- name: traffic_bgp.addresses :many row=bgp_row kinds=network since=4
-- params: network_id integer
-- columns: address text, member_id integer, is_stranded bool, is_direct bool, is_checked bool
SELECT CAST(r.listen_address AS TEXT) AS address,
    CAST(coalesce(h.member_id, 0) AS INTEGER) AS member_id, h.stranded IS TRUE AS is_stranded,
    instr(r.config, '"traffic.mode":"direct"') > 0 IS TRUE AS is_direct,
    (instr(lower(r.config), '"healthcheck":"true"') OR instr(lower(r.config), '"healthcheck":"on"')
        OR instr(lower(r.config), '"healthcheck":"yes"') OR instr(lower(r.config), '"healthcheck":"1"')
        OR r.config GLOB '*.healthcheck":*' AND EXISTS (SELECT 1 FROM networks_load_balancers AS l
            WHERE l.network_id = :network_id AND l.listen_address = r.listen_address
                AND CASE WHEN json_valid(l.config) AND json_valid(l.ports)
                THEN json_array_length(l.ports) = (SELECT count(*) FROM json_each(l.config)
                    WHERE key GLOB '[tu][cd]p.*.healthcheck'
                        AND lower(value) IN ('true', 'on', 'yes', '1')) END)) IS TRUE AS is_checked
FROM ({SELECT listen_address, config FROM $T WHERE network_id = :network_id; UNION ALL}) AS r
LEFT JOIN traffic_holders AS h ON h.network_id = :network_id AND h.listen_address = r.listen_address;

-- TAKE gets a struct offline_row.
-- name: traffic_offline.rows :each row=offline_row
-- params: network_id integer
-- columns: listen_address text, targets json
SELECT listen_address, CAST(targets AS TEXT) AS targets FROM traffic_health
WHERE network_id = :network_id AND n_offline > 0 AND typeof(listen_address) = 'text'
ORDER BY listen_address;

-- name: traffic_problem.objects :many row=stored_problem scan=traffic_problems sort=allowed
-- params: n_rows integer
-- columns: subject text, since_s integer
SELECT CAST(subject AS TEXT) AS subject, CAST(since AS INTEGER) AS since_s FROM traffic_problems
ORDER BY 1 LIMIT :n_rows;

-- Returns the history's record for the end of a problem; "" if the stored one isn't JSON.
-- name: traffic_problem.end :optional
-- params: subject text, until_s integer, n_times integer
-- columns: record json
SELECT CASE WHEN typeof(record) = 'text' AND json_valid(record)
    THEN json_set(record, '$.problem.until', :until_s, '$.problem.times', :n_times) ELSE '' END
FROM traffic_problems WHERE subject IN (:subject, CAST(:subject AS BLOB));

-- name: traffic_problem.delete :deferred
-- params: subject text
DELETE FROM traffic_problems WHERE subject IN (:subject, CAST(:subject AS BLOB));

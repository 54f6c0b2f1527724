-- Named queries on networks. The types 0 and 4 are NETWORK_BRIDGE and NETWORK_PHYSICAL.

-- name: network.id_by_names :optional
-- params: project text, name text
-- columns: id integer
SELECT n.id FROM projects AS p JOIN networks AS n ON n.project_id = p.id
WHERE p.name = :project AND n.name = :name;

-- name: networks.count_by_project :one
-- params: project_id integer
-- columns: count integer
SELECT count(*) FROM networks WHERE project_id = :project_id;

-- Returns up to two uplinks of the default project. The condition is spelled as in the index.
-- name: networks.get_uplinks :many index=networks_uplinks
-- columns: name text
SELECT CAST(name AS TEXT) FROM networks
WHERE type IN (0, 4) AND project_id = (SELECT id FROM projects WHERE name = 'default') LIMIT 2;

-- Returns NAME if the default project has such an uplink.
-- name: networks.get_uplink :optional
-- params: name text
-- columns: name text
SELECT name FROM networks
WHERE type IN (0, 4) AND project_id = (SELECT id FROM projects WHERE name = 'default')
    AND name = :name;

-- Returns the networks with traffic.announce=bgp-routes.
-- name: whole_routes.get_all :many scan=networks
-- columns: id integer
SELECT networks.id FROM networks CROSS JOIN networks_config ON network_id = networks.id
WHERE key = 'traffic.announce' AND value = 'bgp-routes';

-- The same behind one uplink.
-- name: whole_routes.get_users :many
-- params: uplink_id integer
-- columns: id integer
SELECT networks.id FROM networks CROSS JOIN networks_config ON network_id = networks.id
WHERE key = 'traffic.announce' AND value = 'bgp-routes' AND uplink_id = :uplink_id;

-- Returns the networks that may be served; network_is_served() decides.
-- name: traffic_summary.networks :many scan=n
-- params: lan_type integer
-- columns: id integer
SELECT id FROM networks AS n
WHERE type = :lan_type
    OR EXISTS (SELECT 1 FROM networks_config WHERE network_id = n.id AND key = 'traffic.serve')
ORDER BY id;

-- Named queries on the addresses of networks that may be served (records/addresses/served.h), and on
-- their source pools.

-- Returns the networks that may have a record for ADDRESS, with their values of traffic.serve.
-- name: served.get_owners :many row=served_address
-- params: address text
-- columns: network_id integer, type integer, serve text, address text, network text, project text
SELECT n.id AS network_id, CAST(n.type AS INTEGER) AS type,
    CAST(coalesce((SELECT value FROM networks_config
        WHERE network_id = n.id AND key = 'traffic.serve'), '') AS TEXT) AS serve,
    CAST(found.address AS TEXT) AS address, CAST(n.name AS TEXT) AS network,
    CAST(p.name AS TEXT) AS project
FROM networks_served_addresses AS found CROSS JOIN networks AS n ON n.id = found.network_id
CROSS JOIN projects AS p ON p.id = n.project_id
WHERE found.address = :address;

-- Without that table, it asks each lan network and each uplink.
-- name: served.get_owners until=5
SELECT n.id AS network_id, CAST(n.type AS INTEGER) AS type,
    CAST(coalesce((SELECT value FROM networks_config
        WHERE network_id = n.id AND key = 'traffic.serve'), '') AS TEXT) AS serve,
    CAST(:address AS TEXT) AS address, CAST(n.name AS TEXT) AS network,
    CAST(p.name AS TEXT) AS project
FROM (SELECT id AS network_id FROM networks WHERE uplink_id IS NULL
    UNION ALL SELECT held.network_id FROM networks AS uplink
    CROSS JOIN networks_external_addresses AS held ON held.uplink_id = uplink.id
    WHERE uplink.uplink_id IS NULL AND held.address = :address) AS found
CROSS JOIN networks AS n ON n.id = found.network_id
CROSS JOIN projects AS p ON p.id = n.project_id;

-- name: served.get_all :many row=served_address scan=found
SELECT n.id AS network_id, CAST(n.type AS INTEGER) AS type,
    CAST(coalesce((SELECT value FROM networks_config
        WHERE network_id = n.id AND key = 'traffic.serve'), '') AS TEXT) AS serve,
    CAST(found.address AS TEXT) AS address, CAST(n.name AS TEXT) AS network,
    CAST(p.name AS TEXT) AS project
FROM networks_served_addresses AS found CROSS JOIN networks AS n ON n.id = found.network_id
CROSS JOIN projects AS p ON p.id = n.project_id;

-- Returns only their ids.
-- name: traffic_ties.networks :many
-- params: address text
-- columns: network_id integer
SELECT CAST(network_id AS INTEGER) FROM networks_served_addresses WHERE address = :address;

-- A row counts only if POOL, the record's traffic.source_pool, still has its address.
-- name: networks_source_addresses.get :many row=source_row
-- params: address text
-- columns: address text, pool text, listen_address text, network text, project text
SELECT CAST(s.address AS TEXT) AS address,
    CAST(coalesce(CASE WHEN json_valid(r.config)
        THEN json_extract(r.config, '$."traffic.source_pool"') END, '') AS TEXT) AS pool,
    CAST(r.listen_address AS TEXT) AS listen_address, CAST(n.name AS TEXT) AS network,
    CAST(p.name AS TEXT) AS project
FROM networks_source_addresses AS s
CROSS JOIN networks_load_balancers AS r ON r.id = s.network_load_balancer_id
CROSS JOIN networks AS n ON n.id = r.network_id CROSS JOIN projects AS p ON p.id = n.project_id
WHERE s.address = :address;

-- name: networks_source_addresses.get_of_network :many row=source_row sort=allowed
-- params: network_id integer
SELECT CAST(s.address AS TEXT) AS address,
    CAST(coalesce(CASE WHEN json_valid(r.config)
        THEN json_extract(r.config, '$."traffic.source_pool"') END, '') AS TEXT) AS pool,
    CAST(r.listen_address AS TEXT) AS listen_address, CAST(n.name AS TEXT) AS network,
    CAST(p.name AS TEXT) AS project
FROM networks_load_balancers AS r
CROSS JOIN networks_source_addresses AS s ON r.id = s.network_load_balancer_id
CROSS JOIN networks AS n ON n.id = r.network_id CROSS JOIN projects AS p ON p.id = n.project_id
WHERE r.network_id = :network_id ORDER BY r.listen_address, 1;

-- name: networks_source_addresses.get_all :many row=source_row scan=s
SELECT CAST(s.address AS TEXT) AS address,
    CAST(coalesce(CASE WHEN json_valid(r.config)
        THEN json_extract(r.config, '$."traffic.source_pool"') END, '') AS TEXT) AS pool,
    CAST(r.listen_address AS TEXT) AS listen_address, CAST(n.name AS TEXT) AS network,
    CAST(p.name AS TEXT) AS project
FROM networks_source_addresses AS s
CROSS JOIN networks_load_balancers AS r ON r.id = s.network_load_balancer_id
CROSS JOIN networks AS n ON n.id = r.network_id CROSS JOIN projects AS p ON p.id = n.project_id;

-- ADDRESS is canonical, and may replace a row that no longer counts. The schema deletes the rows with
-- their record.
-- name: networks_source_addresses.create :exec
-- params: load_balancer_id integer, address text
REPLACE INTO networks_source_addresses (address, network_load_balancer_id)
VALUES (:address, :load_balancer_id);

-- name: networks_source_addresses.delete :exec
-- params: load_balancer_id integer
DELETE FROM networks_source_addresses WHERE network_load_balancer_id = :load_balancer_id;

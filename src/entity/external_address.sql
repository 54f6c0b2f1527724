-- Named queries on the addresses that networks hold on their uplinks: their own, and those on which their
-- load balancers and forwards listen. Triggers of the schema delete an address with its record or network.

-- Returns the holder of ADDRESS, which is canonical. A network's own address has neither id of a record.
-- name: networks_external_addresses.get :optional row=external_address
-- params: uplink_id integer, address text
-- columns: uplink_id integer, address text, network_id integer,
-- columns: network_load_balancer_id integer?, network_forward_id integer?
SELECT uplink_id, address, network_id,
    CAST(network_load_balancer_id AS INTEGER) AS network_load_balancer_id,
    CAST(network_forward_id AS INTEGER) AS network_forward_id
FROM networks_external_addresses WHERE uplink_id = :uplink_id AND address = :address;

-- '~' comes after all characters of addresses.
-- name: networks_external_addresses.get_by_prefix :many row=external_address
-- params: uplink_id integer, prefix text
SELECT uplink_id, address, network_id,
    CAST(network_load_balancer_id AS INTEGER) AS network_load_balancer_id,
    CAST(network_forward_id AS INTEGER) AS network_forward_id
FROM networks_external_addresses
WHERE uplink_id = :uplink_id AND address >= :prefix AND address < :prefix || '~' ORDER BY address;

-- The conditions are spelled as in the index; else SQLite wouldn't use it.
-- name: networks_external_addresses.get_own :many row=external_address
-- params: network_id integer
SELECT uplink_id, address, network_id, network_load_balancer_id, network_forward_id
FROM networks_external_addresses
WHERE network_id = :network_id AND network_load_balancer_id IS NULL AND network_forward_id IS NULL
ORDER BY uplink_id, address;

-- name: networks_external_addresses.get_addresses :many
-- params: uplink_id integer
-- columns: address text
SELECT address FROM networks_external_addresses
WHERE uplink_id = :uplink_id AND typeof(address) = 'text';

-- ERROR_CONFLICT: the address is taken.
-- name: networks_external_addresses.create :exec
-- params: uplink_id integer, address text, network_id integer,
-- params: load_balancer_id integer?, forward_id integer?
INSERT INTO networks_external_addresses
    (uplink_id, address, network_id, network_load_balancer_id, network_forward_id)
VALUES (:uplink_id, :address, :network_id, :load_balancer_id, :forward_id);

-- name: networks_external_addresses.delete :deferred
-- params: uplink_id integer, address text
DELETE FROM networks_external_addresses WHERE uplink_id = :uplink_id AND address = :address;

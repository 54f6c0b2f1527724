-- Named queries on the addresses that networks hold on their uplinks.

-- '~' comes after all characters of addresses.
-- name: networks_external_addresses.get_by_prefix :many row=address_in_use
-- params: uplink_id integer, prefix text
-- columns: uplink_id integer, address text, network_id integer
SELECT uplink_id, address, network_id FROM networks_external_addresses
WHERE uplink_id = :uplink_id AND address >= :prefix AND address < :prefix || '~' ORDER BY address;

-- The conditions are spelled as in the index; else SQLite wouldn't use it.
-- name: networks_external_addresses.get_own :many row=address_in_use
-- params: network_id integer
SELECT uplink_id, address, network_id FROM networks_external_addresses
WHERE network_id = :network_id AND network_load_balancer_id IS NULL AND network_forward_id IS NULL
ORDER BY uplink_id, address;

-- name: networks_external_addresses.get_addresses :many
-- params: uplink_id integer
-- columns: address text
SELECT address FROM networks_external_addresses
WHERE uplink_id = :uplink_id AND typeof(address) = 'text';

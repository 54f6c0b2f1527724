-- Named queries on the subnets that networks route on their uplinks.

-- name: networks_external_subnets.get_any :one
-- params: uplink_id integer
-- columns: has_any bool
SELECT EXISTS (SELECT 1 FROM networks_external_subnets WHERE uplink_id = :uplink_id);

-- name: networks_external_subnets.get_one :many row=routed_subnet
-- params: uplink_id integer, subnet text
-- columns: subnet text, network_id integer
SELECT CAST(subnet AS TEXT) AS subnet, network_id FROM networks_external_subnets
WHERE uplink_id = :uplink_id AND subnet = :subnet;

-- name: networks_external_subnets.get_listed :many row=routed_subnet
-- params: uplink_id integer, subnets json
SELECT CAST(subnet AS TEXT) AS subnet, network_id FROM json_each(:subnets) AS listed
CROSS JOIN networks_external_subnets ON uplink_id = :uplink_id AND subnet = listed.value;

-- '~' comes after all characters of subnets.
-- name: networks_external_subnets.get_by_prefix :many row=routed_subnet
-- params: uplink_id integer, prefix text
SELECT CAST(subnet AS TEXT) AS subnet, network_id FROM networks_external_subnets
WHERE uplink_id = :uplink_id AND subnet >= :prefix AND subnet < :prefix || '~';

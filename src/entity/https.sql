-- Named queries on the addresses and the certificate of HTTPS.

-- Absent text is "".
-- name: https.load :one row=https_row scan=store_https_key
-- params: member_id integer
-- columns: address text, shared_address text, certificate text, key text, fingerprint text
SELECT coalesce((SELECT CAST(address AS TEXT) FROM https_addresses WHERE member_id = :member_id), '')
        AS address,
    coalesce((SELECT CAST(value AS TEXT) FROM config WHERE key = 'core.https_address'), '')
        AS shared_address,
    coalesce(certificate, '') AS certificate, coalesce(key, '') AS key,
    coalesce(fingerprint, '') AS fingerprint
FROM (SELECT 1) LEFT JOIN store_https_key;

-- name: https.load until=5
SELECT '' AS address,
    coalesce((SELECT CAST(value AS TEXT) FROM config WHERE key = 'core.https_address'), '')
        AS shared_address,
    '' AS certificate, '' AS key, '' AS fingerprint;

-- Returns the server's certificate or "", and the first expiry of a client's one or 0.
-- name: https.read_ends :one row=https_ends_row scan=client_certificates
-- columns: certificate text, client_s integer
SELECT coalesce((SELECT CAST(certificate AS TEXT) FROM store_https_key WHERE id = 1), '')
        AS certificate,
    CAST(coalesce(min(expires_at), 0) AS INTEGER) AS client_s
FROM client_certificates WHERE operation_id = '';

-- Returns the members that serve HTTPS. A standalone server's cluster address is "".
-- name: https.contact :many row=https_listener scan=a
-- columns: address text, cluster_address text, fingerprint text
SELECT CAST(a.address AS TEXT) AS address, coalesce(CAST(m.address AS TEXT), '') AS cluster_address,
    k.fingerprint
FROM https_addresses AS a JOIN store_https_key AS k ON k.id = 1
LEFT JOIN cluster_members AS m ON m.id = a.member_id ORDER BY a.member_id;

-- name: https.set_certificate :exec
-- params: certificate text, key text, fingerprint text
INSERT OR REPLACE INTO store_https_key (id, certificate, key, fingerprint)
VALUES (1, :certificate, :key, :fingerprint);

-- Returns the store's revision, at which the settings were read.
-- name: https.revision :one
-- columns: revision integer
SELECT revision FROM store_revision WHERE id = 1;

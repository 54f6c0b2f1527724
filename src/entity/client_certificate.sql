-- Named queries on the certificates of clients, and on their projects.

-- Each request of a client runs it, so it doesn't read the certificate.
-- name: client_certificate.get_rights :optional row=certificate_rights
-- params: fingerprint text, now_s integer
-- columns: id integer, type text, is_restricted bool, name text, expires_at integer
SELECT id, CAST(type AS TEXT) AS type, CAST(restricted IS NOT 0 AS INTEGER) AS is_restricted,
    CAST(name AS TEXT) AS name, CAST(expires_at AS INTEGER) AS expires_at
FROM client_certificates
WHERE fingerprint = :fingerprint AND operation_id = '' AND expires_at > :now_s;

-- Returns up to two fingerprints that begin with PREFIX. 'g' sorts after all their digits.
-- name: client_certificate.find :many scan=client_certificates
-- params: prefix text
-- columns: fingerprint text
SELECT CAST(fingerprint AS TEXT) FROM client_certificates
WHERE fingerprint >= :prefix AND fingerprint < :prefix || 'g' AND operation_id = '' LIMIT 2;

-- name: client_certificate.count :one scan=client_certificates
-- params: of_tokens bool
-- columns: count integer
SELECT count(*) FROM client_certificates WHERE (operation_id <> '') = :of_tokens;

-- name: client_certificate.delete_expired_tokens :deferred scan=client_certificates
-- params: now_s integer
DELETE FROM client_certificates WHERE operation_id <> '' AND expires_at BETWEEN 1 AND :now_s;

-- name: client_certificate.get_projects :many sort=allowed
-- params: id integer
-- columns: name text
SELECT CAST(projects.name AS TEXT)
FROM client_certificates_projects AS granted
CROSS JOIN projects ON projects.id = granted.project_id
WHERE granted.client_certificate_id = :id ORDER BY 1;

-- name: client_certificate.add_project :deferred
-- params: id integer, project_id integer
INSERT INTO client_certificates_projects (client_certificate_id, project_id)
VALUES (:id, :project_id) ON CONFLICT DO NOTHING;

-- name: client_certificate.delete_projects :deferred
-- params: id integer
DELETE FROM client_certificates_projects WHERE client_certificate_id = :id;

-- Deletes the unused join tokens whose operation's id has DIGITS from the position FIRST on.
-- name: cluster_token.delete_by_issuer :exec scan=cluster_tokens
-- params: first integer, digits text
DELETE FROM cluster_tokens WHERE used_by = '' AND substr(operation_id, :first) = :digits;

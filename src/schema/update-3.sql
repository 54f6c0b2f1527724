-- Stores the event of a change with its request.
ALTER TABLE store_requests ADD COLUMN event TEXT;

CREATE TABLE IF NOT EXISTS parts (
    id INTEGER PRIMARY KEY NOT NULL,
    name TEXT NOT NULL,
    shelf TEXT NOT NULL,
    stock INTEGER NOT NULL,
    UNIQUE (name)
);
CREATE INDEX IF NOT EXISTS parts_stock ON parts (stock);

CREATE TABLE kettles (
    id INTEGER PRIMARY KEY NOT NULL,
    name TEXT NOT NULL,
    maker TEXT NOT NULL,
    litres INTEGER NOT NULL DEFAULT 2,
    finish INTEGER NOT NULL DEFAULT 1,
    note TEXT,
    price REAL NOT NULL DEFAULT 0.0,
    labels TEXT NOT NULL DEFAULT '{}',
    UNIQUE (name)
);

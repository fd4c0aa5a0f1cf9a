-- The answers of idempotent requests: RedisLocking.Fencing writes each one in the transaction of its data.
-- It may run again, also from several processes at once.
CREATE TABLE IF NOT EXISTS idempotent_answers (
  name    TEXT NOT NULL PRIMARY KEY,
  token   INTEGER NOT NULL,           -- the fencing token of the latest request that has begun
  request BLOB NOT NULL,              -- identifies the content of the request
  answer  BLOB,                       -- encrypted, and null until there is one
  ends_at TEXT NOT NULL               -- UTC
);

-- Stores the responses to idempotent requests. RedisLocking.Fencing writes each response in the same transaction as the application data.
-- This script is safe to run repeatedly and concurrently.
CREATE TABLE IF NOT EXISTS idempotent_answers (
  name    TEXT NOT NULL PRIMARY KEY,
  token   INTEGER NOT NULL,           -- the fencing token of the most recently started request
  request BLOB NOT NULL,              -- the fingerprint of the request content
  answer  BLOB,                       -- the encrypted response, or null until it is stored
  ends_at TEXT NOT NULL               -- UTC
);

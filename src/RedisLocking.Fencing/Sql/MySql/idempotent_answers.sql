-- Stores the responses to idempotent requests. RedisLocking.Fencing writes each response in the same transaction as the application data.
-- This script is safe to run repeatedly and concurrently.
CREATE TABLE IF NOT EXISTS idempotent_answers (
  name    varbinary(2048) NOT NULL PRIMARY KEY,  -- the record name in UTF-8
  token   bigint NOT NULL,                       -- the fencing token of the most recently started request
  request blob NOT NULL,                         -- the fingerprint of the request content
  answer  longblob,                              -- the encrypted response, or null until it is stored
  ends_at datetime(6) NOT NULL                   -- UTC
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;

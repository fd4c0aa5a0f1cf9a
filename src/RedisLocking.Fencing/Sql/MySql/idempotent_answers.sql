-- The answers of idempotent requests: RedisLocking.Fencing writes each one in the transaction of its data.
-- It may run again, also from several servers at once.
CREATE TABLE IF NOT EXISTS idempotent_answers (
  name    varbinary(2048) NOT NULL PRIMARY KEY,  -- the name of the record in UTF-8
  token   bigint NOT NULL,                       -- the fencing token of the latest request that has begun
  request blob NOT NULL,                         -- identifies the content of the request
  answer  longblob,                              -- encrypted, and null until there is one
  ends_at datetime(6) NOT NULL                   -- UTC
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;

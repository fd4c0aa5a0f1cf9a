-- The fence table for RedisLocking.Fencing. For each lock, it records the most recent lease that guarded a transaction.
-- This script is safe to run repeatedly and concurrently.
CREATE TABLE IF NOT EXISTS lock_fence (
  resource   varbinary(2048) NOT NULL PRIMARY KEY,  -- the lock name in UTF-8, with each backslash doubled
  token      bigint NOT NULL,
  lease_id   blob NOT NULL,
  guarded_at datetime(6) NOT NULL                   -- UTC
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;

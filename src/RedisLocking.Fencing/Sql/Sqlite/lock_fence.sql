-- The fence table for RedisLocking.Fencing. For each lock, it records the most recent lease that guarded a transaction.
-- This script is safe to run repeatedly and concurrently.
CREATE TABLE IF NOT EXISTS lock_fence (
  resource   TEXT NOT NULL PRIMARY KEY,  -- the lock name, with each backslash doubled
  token      INTEGER NOT NULL,
  lease_id   TEXT NOT NULL,
  guarded_at TEXT NOT NULL               -- UTC
);

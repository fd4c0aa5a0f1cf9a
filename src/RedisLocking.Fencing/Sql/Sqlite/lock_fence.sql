-- The fence table of RedisLocking.Fencing: for each lock the latest lease under which a transaction wrote.
-- It may run again, also from several processes at once.
CREATE TABLE IF NOT EXISTS lock_fence (
  resource   TEXT NOT NULL PRIMARY KEY,  -- the name of the lock, with each backslash doubled
  token      INTEGER NOT NULL,
  lease_id   TEXT NOT NULL,
  guarded_at TEXT NOT NULL               -- UTC
);

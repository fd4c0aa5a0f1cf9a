-- The fence table of RedisLocking.Fencing: for each lock the latest lease under which a transaction wrote.
-- It may run again, also from several servers at once.
CREATE TABLE IF NOT EXISTS lock_fence (
  resource   varbinary(2048) NOT NULL PRIMARY KEY,  -- the name of the lock in UTF-8, with each backslash doubled
  token      bigint NOT NULL,
  lease_id   blob NOT NULL,
  guarded_at datetime(6) NOT NULL                   -- UTC
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;

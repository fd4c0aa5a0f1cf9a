-- The fence table for RedisLocking.Fencing. For each lock, it records the most recent lease that guarded a transaction.
--
-- This script is safe to run repeatedly and concurrently. If the table already exists, no permission to create tables is required.
-- The application needs the SELECT, INSERT, and UPDATE permissions on the table.
DO $$
BEGIN
  IF to_regclass('lock_fence') IS NULL THEN
    -- IF NOT EXISTS alone can fail when two connections create the table concurrently.
    PERFORM pg_advisory_xact_lock(hashtext('RedisLocking.Fencing: lock_fence'));
    CREATE TABLE IF NOT EXISTS lock_fence (
      resource   text COLLATE "C" NOT NULL PRIMARY KEY,  -- the lock name, with each backslash doubled and U+0000 stored as \0
      token      bigint NOT NULL,
      lease_id   text NOT NULL,
      guarded_at timestamptz NOT NULL DEFAULT now()
    );
  END IF;
END
$$;

-- Stores the responses to idempotent requests. RedisLocking.Fencing writes each response in the same transaction as the application data.
--
-- This script is safe to run repeatedly and concurrently. If the table already exists, no permission to create tables is required.
-- The application needs the SELECT, INSERT, and UPDATE permissions on the table. Rows expire at ends_at and can then be deleted.
DO $$
BEGIN
  IF to_regclass('idempotent_answers') IS NULL THEN
    -- IF NOT EXISTS alone can fail when two connections create the table concurrently.
    PERFORM pg_advisory_xact_lock(hashtext('RedisLocking.Fencing: idempotent_answers'));
    CREATE TABLE IF NOT EXISTS idempotent_answers (
      name    text COLLATE "C" NOT NULL PRIMARY KEY,  -- the name of the request's lock
      token   bigint NOT NULL,                        -- the fencing token of the most recently started request
      request bytea NOT NULL,                         -- the fingerprint of the request content
      answer  bytea,                                  -- the encrypted response, or null until it is stored
      ends_at timestamptz NOT NULL
    );
  END IF;
END
$$;

-- The fence table for RedisLocking.Fencing. For each lock, it records the most recent lease that guarded a transaction.
-- This script is safe to run repeatedly and concurrently. If the table already exists, no permission to create tables is required.
BEGIN TRY
  IF OBJECT_ID(N'lock_fence', N'U') IS NULL
    CREATE TABLE lock_fence (
      resource   nvarchar(450) COLLATE Latin1_General_100_BIN2 NOT NULL PRIMARY KEY,  -- the lock name, shortened with a SHA-256 hash if too long
      token      bigint NOT NULL,
      lease_id   nvarchar(max) COLLATE Latin1_General_100_BIN2 NOT NULL,
      guarded_at datetime2 NOT NULL                                                   -- UTC
    );
END TRY
BEGIN CATCH
  -- Error 2714 means that another connection created the table concurrently.
  IF ERROR_NUMBER() <> 2714 THROW;
END CATCH;

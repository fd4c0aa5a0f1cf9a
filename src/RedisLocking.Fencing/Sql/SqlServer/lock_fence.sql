-- The fence table of RedisLocking.Fencing: for each lock the latest lease under which a transaction wrote.
-- It may run again, also from several servers at once, and by a user who may not create tables once the table is there.
BEGIN TRY
  IF OBJECT_ID(N'lock_fence', N'U') IS NULL
    CREATE TABLE lock_fence (
      resource   nvarchar(450) COLLATE Latin1_General_100_BIN2 NOT NULL PRIMARY KEY,  -- the name of the lock; a long one ends with its SHA-256
      token      bigint NOT NULL,
      lease_id   nvarchar(max) COLLATE Latin1_General_100_BIN2 NOT NULL,
      guarded_at datetime2 NOT NULL                                                   -- UTC
    );
END TRY
BEGIN CATCH
  -- 2714: another server has created it in the same moment.
  IF ERROR_NUMBER() <> 2714 THROW;
END CATCH;

-- The answers of idempotent requests: RedisLocking.Fencing writes each one in the transaction of its data.
-- It may run again, also from several servers at once, and by a user who may not create tables once the table is there.
BEGIN TRY
  IF OBJECT_ID(N'idempotent_answers', N'U') IS NULL
    CREATE TABLE idempotent_answers (
      name    nvarchar(450) COLLATE Latin1_General_100_BIN2 NOT NULL PRIMARY KEY,
      token   bigint NOT NULL,          -- the fencing token of the latest request that has begun
      request varbinary(max) NOT NULL,  -- identifies the content of the request
      answer  varbinary(max) NULL,      -- encrypted, and null until there is one
      ends_at datetime2 NOT NULL        -- UTC
    );
END TRY
BEGIN CATCH
  -- 2714: another server has created it in the same moment.
  IF ERROR_NUMBER() <> 2714 THROW;
END CATCH;

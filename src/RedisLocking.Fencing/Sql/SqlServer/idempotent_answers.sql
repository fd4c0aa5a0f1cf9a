-- Stores the responses to idempotent requests. RedisLocking.Fencing writes each response in the same transaction as the application data.
-- This script is safe to run repeatedly and concurrently. If the table already exists, no permission to create tables is required.
BEGIN TRY
  IF OBJECT_ID(N'idempotent_answers', N'U') IS NULL
    CREATE TABLE idempotent_answers (
      name    nvarchar(450) COLLATE Latin1_General_100_BIN2 NOT NULL PRIMARY KEY,
      token   bigint NOT NULL,          -- the fencing token of the most recently started request
      request varbinary(max) NOT NULL,  -- the fingerprint of the request content
      answer  varbinary(max) NULL,      -- the encrypted response, or null until it is stored
      ends_at datetime2 NOT NULL        -- UTC
    );
END TRY
BEGIN CATCH
  -- Error 2714 means that another connection created the table concurrently.
  IF ERROR_NUMBER() <> 2714 THROW;
END CATCH;

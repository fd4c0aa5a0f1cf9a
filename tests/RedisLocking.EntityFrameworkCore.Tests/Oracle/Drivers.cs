using System.Data.Common;
using Microsoft.Data.SqlClient;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Provides the driver-specific details that the generated tests need.</summary>
internal static class Drivers
{
    private const int SqlServerRowLockTimeout = 1222;
    private const int SqlServerAppLockTimeout = 50000; // The fence throws this error if sp_getapplock times out.
    private const int SqlServerInvalidObjectName = 208;
    private const int SqliteGenericError = 1;
    private const string MySqlMissingTable = "42S02";

    public static bool IsLockTimeout(Exception failure) => failure
        is PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable }
        or MySqlException { ErrorCode: MySqlErrorCode.LockWaitTimeout }
        or SqlException { Number: SqlServerRowLockTimeout or SqlServerAppLockTimeout };

    public static bool IsMissingTable(DbException failure) => failure
        is { SqlState: PostgresErrorCodes.UndefinedTable or MySqlMissingTable }
        or SqliteException { SqliteErrorCode: SqliteGenericError }
        or SqlException { Number: SqlServerInvalidObjectName };

    public static DbConnection CreateConnection(Provider provider, string connectionString) => provider switch
    {
        Provider.Sqlite => new SqliteConnection(connectionString),
        Provider.PostgreSql => new NpgsqlConnection(connectionString),
        Provider.SqlServer => new SqlConnection(connectionString),
        _ => new MySqlConnection(connectionString),
    };

    /// <summary>Stops SQLite commits from waiting for the disk, for which there is no connection string option. Other databases are unaffected.</summary>
    public static void DisableDiskSync(DbConnection connection)
    {
        if (connection is SqliteConnection sqlite)
            _ = SQLitePCL.raw.sqlite3_exec(sqlite.Handle, "PRAGMA synchronous = OFF");
    }

    /// <summary>Determines whether SQLite has an open write transaction. The driver would wait for it, so the native library is called directly.</summary>
    public static bool HasSqliteWriter(DbConnection connection)
    {
        if (connection is not SqliteConnection sqlite)
            return false;

        var resultCode = SQLitePCL.raw.sqlite3_exec(sqlite.Handle, "BEGIN IMMEDIATE; ROLLBACK");
        return resultCode != SQLitePCL.raw.SQLITE_OK;
    }

    /// <summary>Returns the statement that makes a connection fail instead of waiting for a database lock.</summary>
    public static string GetNoWaitSql(Provider provider) => provider switch
    {
        Provider.PostgreSql => "SET lock_timeout = 1",
        Provider.SqlServer => "SET LOCK_TIMEOUT 0",
        _ => "SET innodb_lock_wait_timeout = 0",
    };
}

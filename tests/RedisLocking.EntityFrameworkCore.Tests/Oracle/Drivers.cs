using System.Data.Common;
using Microsoft.Data.SqlClient;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Provides the driver-specific details that the generated tests need.</summary>
internal static class Drivers
{
    // SQL Server reports 1222 for a row, and the fence throws 50000 if sp_getapplock has timed out.
    public static bool IsLockTimeout(Exception failure) => failure is PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable }
        or MySqlException { ErrorCode: MySqlErrorCode.LockWaitTimeout } or SqlException { Number: 1222 or 50000 };

    public static bool IsMissingTable(DbException failure) =>
        failure is { SqlState: "42P01" or "42S02" } or SqliteException { SqliteErrorCode: 1 } or SqlException { Number: 208 };

    public static DbConnection Connect(Provider provider, string connectionString) => provider switch
    {
        Provider.Sqlite => new SqliteConnection(connectionString),
        Provider.PostgreSql => new NpgsqlConnection(connectionString),
        Provider.SqlServer => new SqlConnection(connectionString),
        _ => new MySqlConnection(connectionString),
    };

    /// <summary>Returns the statement that makes a connection fail instead of waiting for a database lock.</summary>
    public static string NeverWait(Provider provider) => provider switch
    {
        Provider.PostgreSql => "SET lock_timeout = 1",
        Provider.SqlServer => "SET LOCK_TIMEOUT 0",
        _ => "SET innodb_lock_wait_timeout = 0",
    };
}

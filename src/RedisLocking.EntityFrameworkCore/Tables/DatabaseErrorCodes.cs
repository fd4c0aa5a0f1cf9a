using System.Data.Common;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>Recognizes the errors with which databases deny access to a table, or stop waiting for a statement.</summary>
internal static class DatabaseErrorCodes
{
    private const string PostgreSqlInsufficientPrivilege = "42501";
    private const string PostgreSqlLockTimeout = "55P03";
    private const string PostgreSqlStatementTimeout = "57014";
    private const int MySqlCommandTimeout = -1;
    private const int MySqlLockTimeout = 1205;
    private const int MySqlTableAccessDenied = 1142;
    private const int MySqlColumnAccessDenied = 1143;
    private const string SqlServerPermissionDenied = "229";
    private const string SqlServerCommandTimeout = "-2";

    public static bool IsPermissionDenied(this DbException failure) =>
        failure.SqlState is PostgreSqlInsufficientPrivilege
        || failure.Data[DriverErrors.MySqlNumberKey] is MySqlTableAccessDenied or MySqlColumnAccessDenied
        || failure.Data[DriverErrors.SqlServerNumberKey] is SqlServerPermissionDenied;

    public static bool IsTimeout(this DbException failure) =>
        failure.InnerException is TimeoutException
        || failure.SqlState is PostgreSqlLockTimeout or PostgreSqlStatementTimeout
        || failure.Data[DriverErrors.MySqlNumberKey] is MySqlCommandTimeout or MySqlLockTimeout
        || failure.Data[DriverErrors.SqlServerNumberKey] is SqlServerCommandTimeout
        || failure.Message.Contains("database is locked", StringComparison.Ordinal); // SQLite's messages are never localized.
}

using System.Data.Common;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>Recognizes the errors with which databases deny access to a table.</summary>
internal static class PermissionErrors
{
    private const string PostgreSqlInsufficientPrivilege = "42501";
    private const int MySqlTableAccessDenied = 1142;
    private const int MySqlColumnAccessDenied = 1143;
    private const string SqlServerPermissionDenied = "229";

    public static bool IsPermissionDenied(this DbException failure) =>
        failure.SqlState is PostgreSqlInsufficientPrivilege
        || failure.Data[DriverErrors.MySqlNumberKey] is MySqlTableAccessDenied or MySqlColumnAccessDenied
        || failure.Data[DriverErrors.SqlServerNumberKey] is SqlServerPermissionDenied;
}

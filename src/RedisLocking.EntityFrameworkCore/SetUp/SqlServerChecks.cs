using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Logging;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Warns at startup about SQL Server settings with which the transaction of <c>[Fenced]</c> changes the behavior of a handler.</summary>
internal static class SqlServerChecks
{
    // Filters by name, because in Azure SQL Database, DB_ID() can differ from the database_id column.
    private const string FindDatabaseWithoutSnapshot = "SELECT 1 FROM sys.databases WHERE name = DB_NAME() AND is_read_committed_snapshot_on = 0";

    public static void CheckConnectionString(ILogger logger, DbContext context)
    {
        if (HasMultipleActiveResultSets(context.Database.GetConnectionString()))
            SqlServerLog.FencedWithMultipleActiveResultSets(logger, context.GetType().Name);
    }

    public static async Task CheckDatabaseAsync(ILogger logger, DbContext context, CancellationToken cancellationToken)
    {
        var connection = context.GetService<IRelationalConnection>();
        await connection.OpenAsync(cancellationToken, errorsExpected: true).ConfigureAwait(false);
        try
        {
            var row = await new SqlSession(connection.DbConnection).FindAsync(FindDatabaseWithoutSnapshot, [], cancellationToken).ConfigureAwait(false);
            if (row is not null)
                SqlServerLog.FencedWithoutReadCommittedSnapshot(logger, context.GetType().Name);
        }
        finally
        {
            await connection.CloseAsync().ConfigureAwait(false);
        }
    }

    private static bool HasMultipleActiveResultSets(string? connectionString)
    {
        var settings = new DbConnectionStringBuilder { ConnectionString = connectionString };
        var isSet = settings.TryGetValue("MultipleActiveResultSets", out var value) || settings.TryGetValue("Multiple Active Result Sets", out value);
        return isSet && value is string text && text.ToUpperInvariant() is "TRUE" or "YES";
    }
}

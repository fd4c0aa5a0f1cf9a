using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

/// <summary>Replaces the connection string when a connection opens asynchronously, and rejects a synchronous call.</summary>
internal sealed class AsyncTenantSelector(string connectionString) : DbConnectionInterceptor
{
    public override InterceptionResult ConnectionOpening(DbConnection connection, ConnectionEventData eventData, InterceptionResult result) =>
        throw new NotSupportedException("Use the asynchronous methods.");

    public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection, ConnectionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        connection.ConnectionString = connectionString;
        return new(result);
    }
}

using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Implements the stop points as EF Core interceptors, so that the handlers contain only ordinary application code.</summary>
internal sealed class StopInterceptor(RequestStop stop) : DbTransactionInterceptor, ISaveChangesInterceptor
{
    public override ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result,
        CancellationToken cancellationToken = default) =>
        StopIfAtAsync(StopPoint.AfterLock, result);

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        StopIfAtAsync(StopPoint.AfterRead, result);

    public override ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
        StopIfAtAsync(StopPoint.BeforeCommit, result);

    public override Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default) =>
        stop.StopIfAtAsync(StopPoint.AfterCommit);

    private async ValueTask<T> StopIfAtAsync<T>(StopPoint point, T result)
    {
        await stop.StopIfAtAsync(point);
        return result;
    }
}

using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Implements the database's stop points for a handler that, without <c>[Fenced]</c>, has no transaction until it saves.</summary>
internal sealed class PaymentStopInterceptor(RequestStop stop) : DbTransactionInterceptor, IDbConnectionInterceptor
{
    public async ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection, ConnectionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        await stop.StopIfAtAsync(StopPoint.AfterLock);
        return result;
    }

    public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        await stop.StopIfAtAsync(StopPoint.BeforeCommit);
        return result;
    }

    public override Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default) =>
        stop.StopIfAtAsync(StopPoint.AfterCommit);
}

using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Payments.Orders;

namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Implements the database's stop points for the sample's payment endpoint, which commits an attempt and then a payment.</summary>
internal sealed class PaymentStopInterceptor(RequestStop stop) : DbTransactionInterceptor, IDbConnectionInterceptor
{
    private bool _hasCheckedCustomer;

    public async ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection, ConnectionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        // The endpoint's first query checks the customer, before the lock is acquired.
        if (_hasCheckedCustomer)
            await stop.StopIfAtAsync(Tracks<Order>(eventData) ? StopPoint.AfterRead : StopPoint.AfterLock);
        _hasCheckedCustomer = true;
        return result;
    }

    public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        if (Tracks<Payment>(eventData))
            await stop.StopIfAtAsync(StopPoint.BeforeCommit);
        return result;
    }

    public override Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default) =>
        Tracks<Payment>(eventData) ? stop.StopIfAtAsync(StopPoint.AfterCommit) : Task.CompletedTask;

    private static bool Tracks<TEntity>(DbContextEventData eventData)
        where TEntity : class =>
        eventData.Context!.ChangeTracker.Entries<TEntity>().Any();
}

using Microsoft.EntityFrameworkCore;
using Payments.Orders;
using RedisLocking.Jobs;

namespace Payments.Charging;

/// <summary>Records the results that neither a retry nor a webhook has delivered, and releases the stock of expired orders.</summary>
public sealed class UnpaidOrdersJob(OrdersDb db, IServiceScopeFactory scopes, TimeProvider time, ILogger<UnpaidOrdersJob> logger) : ICronJob
{
    private DateTime Now => time.GetUtcNow().UtcDateTime;

    public async Task RunAsync(JobRun run, CancellationToken cancellationToken)
    {
        var orderIds = await db.Orders
            .Where(o => o.Status == OrderStatus.Unpaid && (o.ReservedUntil < Now || o.Attempts.Any()))
            .Where(o => !o.Attempts.Any(a => a.Status == AttemptStatus.Pending && a.NextCheckAt > Now))
            .OrderBy(o => o.ReservedUntil)
            .Select(o => o.Id)
            .ToListAsync(cancellationToken);

        foreach (var orderId in orderIds)
        {
            try
            {
                // Each order has a new scope, so that the unsaved changes of a failed order can't affect the next one.
                await using var scope = scopes.CreateAsyncScope();
                var check = ActivatorUtilities.CreateInstance<UnpaidOrderCheck>(scope.ServiceProvider);
                await check.RunAsync(orderId, cancellationToken);
            }
            catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
            {
                logger.LogWarning(exception, "Could not check order {OrderId}. The next run will retry it.", orderId);
            }
        }
    }
}

/// <summary>Checks one order for <see cref="UnpaidOrdersJob"/>.</summary>
public sealed class UnpaidOrderCheck(OrdersDb db, OrderLock orderLock, Checkout checkout, TimeProvider time)
{
    private DateTime Now => time.GetUtcNow().UtcDateTime;

    public Task RunAsync(Guid orderId, CancellationToken cancellationToken) => orderLock.RunAsync(orderId, ReconcileOrExpireAsync, cancellationToken);

    private async Task ReconcileOrExpireAsync(Order order)
    {
        await checkout.ReconcileAsync(order);
        if (Now < order.ReservedUntil)
            return;

        await checkout.CancelPendingAsync(order);
        if (order.OpenAttempt is { Status: AttemptStatus.Pending } processing)
        {
            processing.NextCheckAt = Now.AddMinutes(30);   // A debit can take days, and providers limit reads.
            await db.SaveChangesAsync();
        }

        // An order with an open attempt keeps its item, because its card might be charged.
        if (!order.AwaitsCustomer)
            return;

        await using var transaction = await db.Database.BeginTransactionAsync();
        order.Status = OrderStatus.Expired;
        await db.SaveChangesAsync();
        await db.Products.Where(p => p.Id == order.ProductId).ExecuteUpdateAsync(set => set.SetProperty(p => p.Stock, p => p.Stock + 1));
        await transaction.CommitAsync();
    }
}

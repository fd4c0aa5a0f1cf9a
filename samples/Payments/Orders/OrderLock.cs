using System.Transactions;
using Microsoft.EntityFrameworkCore;
using RedisLocking;

namespace Payments.Orders;

/// <summary>Loads an order under its lock, and fences the changes to it. The payment endpoint, the webhook and the job all use this class.</summary>
#region payment-lock
public sealed class OrderLock(OrdersDb db, ILockProvider locks)
{
    // Longer than a slow charge, so that a client's retry waits for the result of its first request.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    public async Task<Order> RunAsync(Guid orderId, Func<Order, Task> work, CancellationToken ct)
    {
        if (db.Database.CurrentTransaction is not null || Transaction.Current is not null || db.ChangeTracker.HasChanges())
            throw new InvalidOperationException("Save and commit first. Each step of a payment must commit separately.");

        await using var lease = await locks.Mutex(LockName.Format($"order:{orderId}")).AcquireAsync(MaxWait, ct);
        db.ChangeTracker.Clear();   // Entities that were loaded before the lock might be outdated.
        return await lease.RunWithFenceAsync(async () =>
        {
            var order = await db.Orders.AsTracking().Include(o => o.Attempts).SingleAsync(o => o.Id == orderId, ct);
            await work(order);
            return order;
        });
    }
}
#endregion

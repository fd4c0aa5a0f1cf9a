namespace RedisLocking.ExactlyOnce.Shop;

#region payment-checkout
public sealed class Checkout(ShopDb db, IPaymentGateway gateway)
{
    // Returns false if the order doesn't exist.
    public async Task<bool> PayAsync(Guid orderId, CancellationToken ct)
    {
        var order = await db.Orders.FindAsync([orderId], ct);
        if (order is null)
            return false;
        if (order.IsPaid)
            return true;

        // Every retry sends the same key, so the provider returns the first charge.
        var idempotencyKey = $"pay-order-{order.Id}";

        // Don't pass ct from here on. Canceling wouldn't undo the charge.
        var chargeId = await gateway.ChargeAsync(order, idempotencyKey, CancellationToken.None);
        order.IsPaid = true;
        db.Payments.Add(new Payment { OrderId = order.Id, ChargeId = chargeId });
        await db.SaveChangesAsync(CancellationToken.None);
        return true;
    }
}
#endregion

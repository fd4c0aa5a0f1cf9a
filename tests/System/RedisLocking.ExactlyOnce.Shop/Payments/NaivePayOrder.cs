using MediatR;
using Microsoft.EntityFrameworkCore;

namespace RedisLocking.ExactlyOnce.Shop;

[Locked("order:{OrderId}")]
public sealed record NaivePayOrder(Guid OrderId) : IRequest;

/// <summary>Relies only on the lock and the fence. Unlike <see cref="Checkout"/>, it sends no idempotency key, and its save can be canceled.</summary>
public sealed class NaivePayOrderHandler(ShopDb db, IPaymentGateway gateway) : IRequestHandler<NaivePayOrder>
{
    public async Task Handle(NaivePayOrder request, CancellationToken cancellationToken)
    {
        var order = await db.Orders.SingleAsync(order => order.Id == request.OrderId, cancellationToken);
        if (order.IsPaid)
            return;

        var chargeId = await gateway.ChargeAsync(order, idempotencyKey: null, cancellationToken);
        order.IsPaid = true;
        db.Payments.Add(new Payment { OrderId = order.Id, ChargeId = chargeId });
        await db.SaveChangesAsync(cancellationToken);
    }
}

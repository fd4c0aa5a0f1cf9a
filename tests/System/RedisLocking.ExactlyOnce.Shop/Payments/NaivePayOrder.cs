using MediatR;
using Microsoft.EntityFrameworkCore;
using Payments;
using Payments.Charging;
using Payments.Orders;
using Payments.Simulation;

namespace RedisLocking.ExactlyOnce.Shop;

[Locked("order:{OrderId}")]
public sealed record NaivePayOrder(Guid OrderId) : IRequest;

/// <summary>Relies only on the lock and the fence. Unlike <see cref="Checkout"/>, it sends a new key each time, and its save can be canceled.</summary>
public sealed class NaivePayOrderHandler(OrdersDb db, IPaymentProvider provider) : IRequestHandler<NaivePayOrder>
{
    public async Task Handle(NaivePayOrder request, CancellationToken cancellationToken)
    {
        var order = await db.Orders.SingleAsync(order => order.Id == request.OrderId, cancellationToken);
        if (order.Status == OrderStatus.Paid)
            return;

        var charge = await provider.ChargeAsync(new ChargeRequest(Guid.NewGuid(), order.Id, order.Total, TestCards.Good));
        order.Status = OrderStatus.Paid;
        db.Payments.Add(new Payment { OrderId = order.Id, ChargeId = charge.Id, Amount = charge.Amount });
        await db.SaveChangesAsync(cancellationToken);
    }
}

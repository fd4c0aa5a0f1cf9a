using MediatR;

namespace RedisLocking.ExactlyOnce.Shop;

#region payment-request
[Locked("order:{OrderId}")]
public sealed record PayOrder(Guid OrderId) : IRequest<bool>;

public sealed class PayOrderHandler(Checkout checkout) : IRequestHandler<PayOrder, bool>
{
    public Task<bool> Handle(PayOrder request, CancellationToken cancellationToken) =>
        checkout.PayAsync(request.OrderId, cancellationToken);
}
#endregion

using System.Text.Json.Serialization;
using Microsoft.EntityFrameworkCore;

namespace Payments.Orders;

public enum OrderStatus { Unpaid, Paid, Expired }

public enum AttemptStatus { Unknown, Pending, Succeeded, Declined, Abandoned }

[Index(nameof(Status))]
public sealed class Order
{
    public Guid Id { get; init; }
    public required string Customer { get; init; }
    public int ProductId { get; init; }
    public decimal Total { get; init; }
    public DateTime ReservedUntil { get; init; }
    public OrderStatus Status { get; set; }
    public List<PaymentAttempt> Attempts { get; } = [];

    public PaymentAttempt? OpenAttempt => Attempts.SingleOrDefault(attempt => attempt.IsOpen);
    public bool AwaitsCustomer => Status == OrderStatus.Unpaid && OpenAttempt is null;
}

public sealed class PaymentAttempt
{
    public Guid Id { get; init; }   // The idempotency key for the provider.
    public Guid OrderId { get; init; }
    public required string PaymentMethod { get; init; }   // The provider's token, never a card number.
    public DateTime StartedAt { get; init; }
    public AttemptStatus Status { get; set; }
    public string? ChargeId { get; set; }   // Null until the provider has reported the charge.
    public DateTime? NextCheckAt { get; set; }   // Until then, the job skips a pending charge that it couldn't cancel.

    public bool IsOpen => Status is AttemptStatus.Unknown or AttemptStatus.Pending;
}

[Index(nameof(OrderId), IsUnique = true)]
public sealed class Payment
{
    public Guid Id { get; init; }
    public Guid OrderId { get; init; }
    public required string ChargeId { get; init; }
    public decimal Amount { get; init; }
}

public sealed record OrderResponse(
    Guid Id, decimal Total, [property: JsonConverter(typeof(JsonStringEnumConverter))] OrderStatus Status, bool IsPaymentInProgress)
{
    public static OrderResponse From(Order order) => new(order.Id, order.Total, order.Status, order.OpenAttempt is not null);
}

using System.Net;
using Payments.Simulation;

namespace RedisLocking.ExactlyOnce.Tests.Payments.Histories;

/// <summary>Records what a customer has ordered, independently of the shop's database.</summary>
internal sealed record Purchase(int Number, Guid OrderId, Customer Customer, decimal Price, DateTimeOffset PlacedAt)
{
    /// <summary>Gets or sets the number of payment requests that were paused for long enough to cause a late charge.</summary>
    public int LongPauses { get; set; }

    public bool HasPaymentRequest { get; set; }

    /// <summary>Gets or sets the response that has reported the order as paid or expired, if any.</summary>
    public HttpStatusCode? FinalResponse { get; set; }

    public bool IsClosed => FinalResponse is not null;

    public bool IsFree => Price == 0;

    public override string ToString() => $"order {Number}";
}

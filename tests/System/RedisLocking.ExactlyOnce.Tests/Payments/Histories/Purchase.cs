using Payments.Simulation;

namespace RedisLocking.ExactlyOnce.Tests.Payments.Histories;

/// <summary>Records what a customer has ordered, independently of the shop's database.</summary>
internal sealed record Purchase(int Number, Guid OrderId, Customer Customer, decimal Price, DateTimeOffset PlacedAt)
{
    /// <summary>Gets or sets the number of payment requests that were paused for long enough to cause a late charge.</summary>
    public int LongPauses { get; set; }

    /// <summary>Gets or sets a value indicating whether a response has reported the order as paid or expired.</summary>
    public bool IsClosed { get; set; }

    public override string ToString() => $"order {Number}";
}

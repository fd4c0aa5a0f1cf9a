namespace RedisLocking.ExactlyOnce.Shop;

public sealed class Order
{
    public Guid Id { get; init; }

    public bool IsPaid { get; set; }
}

/// <summary>Records a charge. The table has no unique index on the order, so only the lock and the fence prevent a second row.</summary>
public sealed class Payment
{
    public Guid Id { get; init; }

    public Guid OrderId { get; init; }

    public required string ChargeId { get; init; }
}

/// <summary>Represents what the database contains for an order.</summary>
public sealed record OrderStatus(bool IsPaid, IReadOnlyList<string> ChargeIds);

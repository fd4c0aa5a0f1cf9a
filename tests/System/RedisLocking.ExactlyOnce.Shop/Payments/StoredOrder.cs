namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Represents what the database contains for an order.</summary>
public sealed record StoredOrder(bool IsPaid, int Attempts, IReadOnlyList<string> ChargeIds);

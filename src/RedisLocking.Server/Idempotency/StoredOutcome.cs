namespace RedisLocking.Server.Idempotency;

/// <summary>Identifies the outcome in a record without retaining the whole outcome in memory.</summary>
/// <param name="Key">The key of the record.</param>
/// <param name="Beginning">The first bytes of the record. They're unique, because they contain the random encryption nonce.</param>
internal sealed record StoredOutcome(string Key, byte[] Beginning)
{
    private const int Length = 16;

    public static StoredOutcome Of(string key, byte[] outcome) => new(key, outcome[..Length]);
}

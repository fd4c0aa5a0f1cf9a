namespace RedisLocking.Server.Idempotency;

/// <summary>Identifies the outcome in a record, without keeping it in memory.</summary>
/// <param name="Key">The key of the record.</param>
/// <param name="Beginning">The first bytes of the record. No other outcome has them, because they contain the random nonce of its encryption.</param>
internal sealed record StoredOutcome(string Key, byte[] Beginning)
{
    private const int Length = 16;

    public static StoredOutcome Of(string key, byte[] outcome) => new(key, outcome[..Length]);
}

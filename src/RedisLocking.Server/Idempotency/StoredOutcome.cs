namespace RedisLocking.Server.Idempotency;

/// <summary>Identifies the outcome in a record without retaining the whole outcome in memory.</summary>
/// <param name="Key">The key of the record.</param>
/// <param name="Prefix">The first bytes of the record. They're unique, because they contain the random encryption nonce.</param>
internal sealed record StoredOutcome(string Key, byte[] Prefix)
{
    private const int PrefixLength = 16;

    public static StoredOutcome Create(string key, byte[] outcome) => new(key, outcome[..PrefixLength]);
}

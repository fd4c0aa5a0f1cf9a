namespace RedisLocking.Optimistic.Tests.Histories;

/// <summary>Records the versions that a committed transaction read and wrote. Version 0 means that the entry didn't exist.</summary>
/// <param name="Name">A name that identifies the transaction.</param>
/// <param name="Reads">The reads, in order. A key can be read more than once.</param>
/// <param name="Writes">The version written for each key.</param>
internal sealed record CommittedTransaction(string Name, IReadOnlyList<(string Key, long Version)> Reads, IReadOnlyDictionary<string, long> Writes)
{
    public override string ToString() => Name;
}

namespace RedisLocking.FaultTests.Histories;

/// <summary>Represents an invariant that every history must satisfy.</summary>
internal interface IHistoryCheck
{
    /// <summary>Gets a short description of the invariant.</summary>
    string Name { get; }

    IEnumerable<Violation> Find(History history);
}

namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>Represents a check that counts the overlapping holders that a documented fault explains.</summary>
internal interface IDocumentedDoubleHolds
{
    /// <summary>Gets the number of such overlaps in the most recently checked history.</summary>
    int Documented { get; }
}

namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>Represents a check that counts the overlapping holders that a documented fault explains.</summary>
internal interface IDocumentedOverlapCounter
{
    /// <summary>Gets the number of such overlaps in the most recently checked history.</summary>
    int DocumentedOverlapCount { get; }
}

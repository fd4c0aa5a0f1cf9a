namespace RedisLocking.EfCoreSuites.Specification;

/// <summary>Represents a test that passes on plain EF Core, but fails with the fence in one mode.</summary>
internal sealed record SpecificationDifference(string Suite, string Method, TestMode Mode, Exception Failure)
{
    /// <summary>Gets whether the mode makes entities stale, so that they're reloaded.</summary>
    public bool HasNewLocks => Mode is TestMode.NewLocks or TestMode.NewLocksWithFind;
}

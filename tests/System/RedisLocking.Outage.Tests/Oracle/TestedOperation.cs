namespace RedisLocking.Outage.Tests.Oracle;

/// <summary>Represents a use of the library or the service, as a sequence of steps.</summary>
internal sealed record TestedOperation(string Name, Func<Trial, Task> RunAsync)
{
    /// <summary>Gets a value indicating whether the operation calls the lock service instead of the test application.</summary>
    public bool UsesService { get; init; }

    /// <summary>Gets a value indicating whether the operation has a detached lease, which remains held if a step fails.</summary>
    public bool HasDetachedLease { get; init; }

    /// <summary>Gets a value indicating whether every sample includes all cases of the operation.</summary>
    public bool IsAlwaysSampled { get; init; }
}

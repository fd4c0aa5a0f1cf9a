namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Represents the database writes of one idempotent request, as a database package has observed them.</summary>
internal interface IObservedWrites
{
    /// <summary>Gets a value indicating whether a write was committed, or has an unknown outcome.</summary>
    bool MayHaveCommitted { get; }
}

/// <summary>Lets a database package report to an idempotent request that it has committed a write, which a retry would repeat.</summary>
internal sealed class CommitTracker
{
    private IObservedWrites? _writes;

    /// <summary>Gets the tracker of the idempotent request in the current async flow, or null if there is none.</summary>
    public static CommitTracker? Current => RunningRequest.Find(static request => request.Commits is not null)?.Commits;

    /// <summary>Gets the writes of the request, or null if none were observed.</summary>
    public IObservedWrites? Writes => Volatile.Read(ref _writes);

    /// <inheritdoc cref="IObservedWrites.MayHaveCommitted"/>
    public bool MayHaveCommitted => Writes is { MayHaveCommitted: true };

    /// <summary>Returns <see cref="Writes"/>, and creates it for the first write.</summary>
    public TWrites GetOrCreateWrites<TWrites>()
        where TWrites : IObservedWrites, new() =>
        (TWrites)LazyInitializer.EnsureInitialized(ref _writes, static () => new TWrites());
}

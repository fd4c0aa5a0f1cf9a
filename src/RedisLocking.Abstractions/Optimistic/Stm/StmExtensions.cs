namespace RedisLocking.Optimistic;

/// <summary>Software transactional memory: code reads and writes entries as if it ran alone.</summary>
public static class StmExtensions
{
    /// <summary>
    /// Runs the body and commits its writes in one step, if no entry that it has read has changed. Otherwise the body
    /// runs again, so it must have no side effects. If the body throws, nothing is written.
    /// </summary>
    /// <remarks>
    /// With the two snapshot levels, the first run may use entries that this process saw up to a second ago, all of them
    /// at one revision. The commit checks whether they are still current. Only then do the writes, the result or the
    /// exception of the body count. Otherwise the body runs again, and the first run does not count as an attempt.
    /// Repeated access to an entry therefore takes one request instead of two. Bodies in one process that use the same
    /// entry run one after the other, and never conflict with each other.
    /// </remarks>
    /// <param name="store">The store.</param>
    /// <param name="body">The code to run. It must read and write only through its argument.</param>
    /// <param name="isolation">Which changes of other transactions the body can see.</param>
    /// <param name="cancellationToken">Checked before each attempt and each request. A commit that was sent is not abandoned.</param>
    /// <exception cref="StmConflictException">The body ran 100 times without success.</exception>
    /// <exception cref="VersionConflictException">
    /// The body has put a value that carries a version, and the entry has another version that this attempt has not read.
    /// </exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="ArgumentException">
    /// A value is larger than 1 MB, the body reads or writes more than 1,000 keys, or keys are in different hash slots of a Cluster.
    /// </exception>
    public static Task RunAsync(this IVersionedStore store, Func<StmTransaction, Task> body, StmIsolation isolation = StmIsolation.SerializableSnapshot, CancellationToken cancellationToken = default) =>
        store.RunAsync(body, new StmOptions { Isolation = isolation }, cancellationToken);

    /// <summary>Same, for a body that returns a result.</summary>
    /// <inheritdoc cref="RunAsync(IVersionedStore, Func{StmTransaction, Task}, StmIsolation, CancellationToken)"/>
    public static Task<TResult> RunAsync<TResult>(this IVersionedStore store, Func<StmTransaction, Task<TResult>> body, StmIsolation isolation = StmIsolation.SerializableSnapshot, CancellationToken cancellationToken = default) =>
        store.RunAsync(body, new StmOptions { Isolation = isolation }, cancellationToken);

    /// <summary>Same, with other options.</summary>
    /// <inheritdoc cref="RunAsync(IVersionedStore, Func{StmTransaction, Task}, StmIsolation, CancellationToken)"/>
    public static Task RunAsync(this IVersionedStore store, Func<StmTransaction, Task> body, StmOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(body);
        return store.RunAsync(
            async transaction =>
            {
                await body(transaction).ConfigureAwait(false);
                return true;
            },
            options,
            cancellationToken);
    }

    /// <summary>Same, for a body that returns a result, with other options.</summary>
    /// <inheritdoc cref="RunAsync(IVersionedStore, Func{StmTransaction, Task}, StmIsolation, CancellationToken)"/>
    public static Task<TResult> RunAsync<TResult>(this IVersionedStore store, Func<StmTransaction, Task<TResult>> body, StmOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(body);
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        return new StmRun(store, options).RunAsync(body, cancellationToken);
    }
}

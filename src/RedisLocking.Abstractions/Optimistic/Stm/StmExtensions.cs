namespace RedisLocking.Optimistic;

/// <summary>Provides software transactional memory (STM), which lets code read and write entries as if no other code ran concurrently.</summary>
public static class StmExtensions
{
    /// <summary>
    /// Runs the body and atomically commits its writes if no entry that it read has changed. Otherwise, the body runs again, so it must not
    /// have side effects. If the body throws, nothing is written.
    /// </summary>
    /// <remarks>
    /// <para>
    /// At the <c>SerializableSnapshot</c> and <c>Serializable</c> isolation levels, the first run can use a consistent set of entries that this process
    /// cached up to a second ago, so a transaction on recently used entries requires one request instead of two. The writes, result or exception of the
    /// body take effect only if the store confirms that these entries are still current. If the store reports a change, the body runs again, and the first
    /// run doesn't count as an attempt.
    /// </para>
    /// <para>
    /// At these levels, transactions in the same process run concurrently, but commits that write the same entry are sent one at a time. A conflict
    /// between such transactions is usually detected without a request, and counts as an attempt.
    /// </para>
    /// </remarks>
    /// <param name="store">The store.</param>
    /// <param name="body">The code to run. It must read and write only through its argument.</param>
    /// <param name="isolation">The isolation level, which determines which changes by other transactions the body can see.</param>
    /// <param name="cancellationToken">
    /// A cancellation token that is checked before each attempt and each request. It doesn't cancel a commit that was already sent.
    /// </param>
    /// <exception cref="StmConflictException">
    /// All attempts failed because of conflicts. The limit is <see cref="StmOptions.MaxAttempts"/>, which is 100 by default.
    /// </exception>
    /// <exception cref="VersionConflictException">
    /// The body wrote a value that contains an outdated version, and that version didn't come from a read in this attempt.
    /// </exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">
    /// A value is larger than 1 MB, the body reads or writes more than 1,000 keys, or keys are in different hash slots of a Cluster.
    /// </exception>
    public static Task RunAsync(
        this IVersionedStore store,
        Func<StmTransaction, Task> body,
        StmIsolation isolation = StmIsolation.SerializableSnapshot,
        CancellationToken cancellationToken = default) =>
        store.RunAsync(body, new StmOptions { Isolation = isolation }, cancellationToken);

    /// <summary>
    /// Runs the body as a transaction that is retried after a conflict, and returns its result. The body must not have side effects.
    /// </summary>
    /// <inheritdoc cref="RunAsync(IVersionedStore, Func{StmTransaction, Task}, StmIsolation, CancellationToken)"/>
    public static Task<TResult> RunAsync<TResult>(
        this IVersionedStore store,
        Func<StmTransaction, Task<TResult>> body,
        StmIsolation isolation = StmIsolation.SerializableSnapshot,
        CancellationToken cancellationToken = default) =>
        store.RunAsync(body, new StmOptions { Isolation = isolation }, cancellationToken);

    /// <summary>
    /// Runs the body as a transaction that is retried after a conflict, using the specified options. The body must not have side effects.
    /// </summary>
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

    /// <summary>
    /// Runs the body as a transaction that is retried after a conflict, using the specified options, and returns its result. The body must
    /// not have side effects.
    /// </summary>
    /// <inheritdoc cref="RunAsync(IVersionedStore, Func{StmTransaction, Task}, StmIsolation, CancellationToken)"/>
    public static Task<TResult> RunAsync<TResult>(
        this IVersionedStore store, Func<StmTransaction, Task<TResult>> body, StmOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(body);
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        return new StmRunner(store, options).RunAsync(body, cancellationToken);
    }
}

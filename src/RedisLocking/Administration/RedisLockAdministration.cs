using RedisLocking.Contention;
using RedisLocking.Core.Locks.Deadlocks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Deadlocks;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Administration;

/// <summary>Shows the locks of a Redis server and takes them away.</summary>
/// <param name="runner">Sends the scripts.</param>
/// <param name="stores">The stores of the two lock families: mutexes and permits.</param>
/// <param name="background">The releases that must end before their locks are read.</param>
/// <param name="operationDeadline">The timeout of a call.</param>
internal sealed class RedisLockAdministration(ScriptRunner runner, IReadOnlyList<LockStore> stores, BackgroundReleases background, TimeSpan operationDeadline) : ILockAdministration
{
    private const int MostLocksACall = 64;
    private const long TooLate = -2;
    private const string AllNames = "*";
    private const string AnyLease = "";

    private readonly KeyScan _scan = new(runner, operationDeadline);
    private readonly ReportStore _reports = new(runner, operationDeadline);

    public async ValueTask<LockInfo?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var (now, replies) = await InspectAsync([runner.Keys.Of(name)], ILockAdministration.MaxWaiters).ConfigureAwait(false);
            return Read(name, replies[0], now, out var failure) ?? (failure is null ? null : throw failure);
        }
        catch (StoreFailure failure)
        {
            throw Unavailable(name, "looked at", failure);
        }
    }

    public ValueTask<LockPage> ListAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var from = CheckPage(cursor, size);
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<LockPage>(cancellationToken)
            : ListCoreAsync(prefix, runner.Keys.PatternOf(prefix), runner.Keys.TryOfKey, one => one.HolderCount > 0, from, size);
    }

    /// <summary>Searches only for the keys of queues, so a lock without waiters costs no more than its part of the scan.</summary>
    public ValueTask<LockPage> ListWaitedForAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var from = CheckPage(cursor, size);
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<LockPage>(cancellationToken)
            : ListCoreAsync(prefix, runner.Keys.PatternOfQueues(prefix), runner.Keys.TryOfQueue, one => one.Waiters > 0, from, size);
    }

    public async ValueTask<IReadOnlyList<LockWait>> ListWaitsAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var reply = await _reports.ReadAsync().ConfigureAwait(false);
            return await WaitListing.CreateAsync(reply.Waits, reply.Clock.ServerTime, this, cancellationToken).ConfigureAwait(false);
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(AllNames, $"The waits could not be listed: {failure.Message}.", failure);
        }
    }

    public ValueTask<ForcedRelease?> ForceReleaseAsync(LockName name, CancellationToken cancellationToken = default) => ForceAsync(name, AnyLease, cancellationToken);

    public ValueTask<ForcedRelease?> ForceReleaseFromAsync(LockName name, string leaseId, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(leaseId);
        return ForceAsync(name, leaseId, cancellationToken);
    }

    private async ValueTask<ForcedRelease?> ForceAsync(LockName name, string leaseId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(name);
        cancellationToken.ThrowIfCancellationRequested();
        var keys = runner.Keys.Of(name);
        try
        {
            // The lock may change its kind between two attempts, but not forever.
            while (true)
            {
                foreach (var store in stores)
                {
                    var reply = await ForceInTimeAsync(store, keys, leaseId).ConfigureAwait(false);
                    if ((long)reply[0] >= 0)
                        return (long)reply[0] == 0 ? null : new ForcedRelease(name, HolderReply.Read(reply, start: 3, now: (long)reply[1]), new FencingToken((long)reply[0]));
                }
            }
        }
        catch (StoreFailure failure)
        {
            throw Unavailable(name, "taken away", failure);
        }
    }

    /// <summary>
    /// A late packet would take the lock from a later holder. Redis therefore gets the deadline on its own clock, and a call without
    /// an answer ends only when that has passed.
    /// </summary>
    private async Task<RedisResult[]> ForceInTimeAsync(LockStore store, LockKeys keys, string leaseId)
    {
        var (serverNow, _) = await InspectAsync([keys], mostWaiters: 0).ConfigureAwait(false);
        var deadline = runner.Clock.Now + operationDeadline;
        try
        {
            var reply = await store.ForceAsync(keys, ILockAdministration.MaxHolders, leaseId, serverNow + (long)operationDeadline.TotalMilliseconds, deadline).ConfigureAwait(false);
            return (long)reply[0] == TooLate ? throw runner.NotInTime(mayHaveRun: false) : reply;
        }
        catch (StoreFailure failure) when (failure.MayHaveRun)
        {
            // A timer may fire a few milliseconds early.
            while (deadline - runner.Clock.Now is var left && left > TimeSpan.Zero)
                await Task.Delay(left + TimeSpan.FromMilliseconds(1), runner.Clock.Provider).ConfigureAwait(false);
            throw;
        }
    }

    private static ScanCursor CheckPage(string? cursor, int size)
    {
        if (size is < 1 or > ILockAdministration.MaxPageSize)
            throw new ArgumentOutOfRangeException(nameof(size), size, "A page has 1 to 1,000 locks.");
        return cursor is null ? ScanCursor.First : ScanCursor.Parse(cursor);
    }

    private async ValueTask<LockPage> ListCoreAsync(
        string prefix, string pattern, Func<string, LockKeys?> lockOf, Func<LockInfo, bool> isWanted, ScanCursor from, int size)
    {
        try
        {
            var (found, next, _) = await _scan.PageAsync(pattern, from, size).ConfigureAwait(false);

            // Garnet's patterns ignore the case of letters.
            var keys = found.Select(lockOf).OfType<LockKeys>().Where(one => one.Name.Value.StartsWith(prefix, StringComparison.Ordinal)).ToArray();
            var locks = new List<LockInfo>(keys.Length);

            // In a Cluster each lock is read alone, because a script must stay in one slot.
            var cluster = runner.Connection.Cluster.IsKnownToBeCluster;
            foreach (var chunk in keys.Chunk(cluster ? 1 : MostLocksACall))
            {
                var (now, replies) = await InspectAsync(chunk, mostWaiters: 0).ConfigureAwait(false);
                for (var index = 0; index < chunk.Length; index++)
                {
                    if (Read(chunk[index].Name, replies[index], now, out _) is { } seen && isWanted(seen))
                        locks.Add(seen);
                }
            }

            return new LockPage(locks, cluster ? next?.ToString() : next?.ToFormerText());
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(prefix.Length == 0 ? AllNames : prefix, $"The locks could not be listed: {failure.Message}.", failure);
        }
    }

    private async Task<(long Now, RedisResult[] Locks)> InspectAsync(IReadOnlyList<LockKeys> locks, int mostWaiters)
    {
        await Task.WhenAll(locks.Select(keys => background.WaitAsync(keys.Name))).ConfigureAwait(false);
        var reply = (RedisResult[])(await runner.RunAsync(
            AdministrationScripts.Inspect,
            cluster => [.. locks.Select(keys => (RedisKey)keys.LockBytes), .. locks.Select(keys => keys.QueueBytes), .. locks.Where(_ => cluster).Select(keys => runner.CounterOf(keys.Name, cluster))],
            [ILockAdministration.MaxHolders, mostWaiters],
            runner.Clock.Now + operationDeadline).ConfigureAwait(false))!;
        return ((long)reply[0], reply[1..]);
    }

    /// <summary>Returns null if the lock has neither holders nor waiters. If its key contains other data, also returns a failure.</summary>
    private static LockInfo? Read(LockName name, RedisResult reply, long now, out StoreFailure? failure)
    {
        var parts = (RedisResult[])reply!;
        var waiters = (long)parts[0];
        failure = waiters < 0 ? ServerErrors.OfLayout((string)parts[1]!) : null;
        if (failure is not null)
            return null;

        var (count, permits) = ((int)parts[1], (int)parts[2]);
        if (count == 0 && waiters == 0)
            return null;
        var holders = HolderReply.Read(parts, start: 4, now);
        var type = holders.Count == 0 ? LockType.Mutex : KindSuffix.TypeOf(holders[0].LeaseId);
        return new LockInfo(name, type, holders, count, (int)waiters, permits == 0 ? null : permits) { Queue = HolderReply.ReadWaiters((RedisResult[])parts[3]!) };
    }

    private static LockUnavailableException Unavailable(LockName name, string what, StoreFailure failure) => failure.OfLock is { } content
        ? new LockUnavailableException(name, $"Lock '{name}' {content}.", failure)
        : new LockUnavailableException(name, $"Lock '{name}' could not be {what}: {failure.Message}.", failure);
}

using RedisLocking.Contention;
using RedisLocking.Core.Locks.Deadlocks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Deadlocks;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Administration;

/// <summary>Inspects, lists and force-releases the locks on a Redis server.</summary>
/// <param name="runner">Sends the scripts.</param>
/// <param name="stores">The stores of the two lock families: mutexes and permits.</param>
/// <param name="background">The background releases, which must complete before their locks are read.</param>
/// <param name="operationDeadline">The timeout of a call.</param>
internal sealed class RedisLockAdministration(ScriptRunner runner, IReadOnlyList<LockStore> stores, BackgroundReleases background, TimeSpan operationDeadline)
    : ILockAdministration
{
    private const int MaxLocksPerCall = 64;
    private const string AllNames = "*";
    private const string AnyLease = "";

    // The status that a force-release script returns if it ran after its deadline.
    private const long TooLate = -2;

    private readonly KeyScan _scan = new(runner, operationDeadline);
    private readonly ReportStore _reports = new(runner, operationDeadline);

    public async ValueTask<LockInfo?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var (now, replies) = await InspectAsync([runner.Keys.ForLock(name)], ILockAdministration.MaxWaiters).ConfigureAwait(false);
            var info = Read(name, replies[0], now, out var failure);
            if (failure is not null)
                throw failure;
            return info;
        }
        catch (StoreFailure failure)
        {
            throw CreateUnavailableException(name, "inspected", failure);
        }
    }

    public ValueTask<LockPage> ListAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var from = ValidatePage(cursor, size);
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<LockPage>(cancellationToken)
            : ListCoreAsync(prefix, runner.Keys.GetLockPattern(prefix), runner.Keys.TryParseLockKey, info => info.HolderCount > 0, from, size);
    }

    /// <summary>Lists the locks that have waiters. Only queue keys are matched, so a lock without waiters is scanned but never read.</summary>
    public ValueTask<LockPage> ListWaitedForAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var from = ValidatePage(cursor, size);
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<LockPage>(cancellationToken)
            : ListCoreAsync(prefix, runner.Keys.GetQueuePattern(prefix), runner.Keys.TryParseQueueKey, info => info.Waiters > 0, from, size);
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

    public ValueTask<ForcedRelease?> ForceReleaseAsync(LockName name, CancellationToken cancellationToken = default) =>
        ForceAsync(name, AnyLease, cancellationToken);

    public ValueTask<ForcedRelease?> ForceReleaseFromAsync(LockName name, string leaseId, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(leaseId);
        return ForceAsync(name, leaseId, cancellationToken);
    }

    private async ValueTask<ForcedRelease?> ForceAsync(LockName name, string leaseId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(name);
        cancellationToken.ThrowIfCancellationRequested();
        var keys = runner.Keys.ForLock(name);
        try
        {
            // A store returns a negative value for a lock of the other family. The lock type can change between two attempts, but not indefinitely.
            while (true)
            {
                foreach (var store in stores)
                {
                    var reply = await ForceWithDeadlineAsync(store, keys, leaseId).ConfigureAwait(false);
                    var token = (long)reply[0];
                    if (token == 0)
                        return null;
                    if (token > 0)
                        return new ForcedRelease(name, HolderReply.Read(reply, start: 3, now: (long)reply[1]), new FencingToken(token));
                }
            }
        }
        catch (StoreFailure failure)
        {
            throw CreateUnavailableException(name, "force-released", failure);
        }
    }

    /// <summary>
    /// Force-releases a lock with a deadline on the Redis clock, because a delayed packet would otherwise revoke a later holder's lease. If the call
    /// receives no reply, this method throws only after that deadline has passed.
    /// </summary>
    private async Task<RedisResult[]> ForceWithDeadlineAsync(LockStore store, LockKeys keys, string leaseId)
    {
        var (serverNow, _) = await InspectAsync([keys], maxWaiters: 0).ConfigureAwait(false);
        var deadline = runner.Clock.Now + operationDeadline;
        try
        {
            var serverDeadline = serverNow + (long)operationDeadline.TotalMilliseconds;
            var reply = await store.ForceAsync(keys, ILockAdministration.MaxHolders, leaseId, serverDeadline, deadline).ConfigureAwait(false);
            if ((long)reply[0] == TooLate)
                throw runner.CreateTimeoutFailure(mayHaveRun: false);
            return reply;
        }
        catch (StoreFailure failure) when (failure.MayHaveRun)
        {
            // Loop, because a timer can fire a few milliseconds early.
            var remaining = deadline - runner.Clock.Now;
            while (remaining > TimeSpan.Zero)
            {
                await Task.Delay(remaining + TimeSpan.FromMilliseconds(1), runner.Clock.Provider).ConfigureAwait(false);
                remaining = deadline - runner.Clock.Now;
            }

            throw;
        }
    }

    private static ScanCursor ValidatePage(string? cursor, int size)
    {
        if (size is < 1 or > ILockAdministration.MaxPageSize)
            throw new ArgumentOutOfRangeException(nameof(size), size, "The page size must be between 1 and 1,000.");
        return cursor is null ? ScanCursor.First : ScanCursor.Parse(cursor);
    }

    private async ValueTask<LockPage> ListCoreAsync(
        string prefix, string pattern, Func<string, LockKeys?> parseKey, Func<LockInfo, bool> filter, ScanCursor from, int size)
    {
        try
        {
            var (found, next, _) = await _scan.GetPageAsync(pattern, from, size).ConfigureAwait(false);

            // Filter by prefix again, because Garnet matches patterns case-insensitively.
            var keys = found
                .Select(parseKey)
                .OfType<LockKeys>()
                .Where(candidate => candidate.Name.Value.StartsWith(prefix, StringComparison.Ordinal))
                .ToArray();
            var locks = new List<LockInfo>(keys.Length);

            // In a Cluster, each lock is read separately, because a script can access only one hash slot.
            var isCluster = runner.Connection.Cluster.IsKnownToBeCluster;
            foreach (var chunk in keys.Chunk(isCluster ? 1 : MaxLocksPerCall))
            {
                var (now, replies) = await InspectAsync(chunk, maxWaiters: 0).ConfigureAwait(false);
                for (var index = 0; index < chunk.Length; index++)
                {
                    var info = Read(chunk[index].Name, replies[index], now, failure: out _);
                    if (info is not null && filter(info))
                        locks.Add(info);
                }
            }

            return new LockPage(locks, isCluster ? next?.ToString() : next?.ToLegacyString());
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(prefix.Length == 0 ? AllNames : prefix, $"The locks could not be listed: {failure.Message}.", failure);
        }
    }

    private async Task<(long Now, RedisResult[] Locks)> InspectAsync(IReadOnlyList<LockKeys> locks, int maxWaiters)
    {
        await Task.WhenAll(locks.Select(keys => background.WaitAsync(keys.Name))).ConfigureAwait(false);
        var result = await runner.RunAsync(
            AdministrationScripts.Inspect,
            cluster =>
            [
                .. locks.Select(keys => (RedisKey)keys.LockBytes),
                .. locks.Select(keys => keys.QueueBytes),
                .. locks.Where(_ => cluster).Select(keys => runner.GetCounterKey(keys.Name, cluster)),
            ],
            [ILockAdministration.MaxHolders, maxWaiters],
            runner.Clock.Now + operationDeadline).ConfigureAwait(false);
        var reply = (RedisResult[])result!;
        return ((long)reply[0], reply[1..]);
    }

    /// <summary>
    /// Parses the state of a lock. Returns null if the lock has no holders or waiters, or if its key contains foreign data, which also sets
    /// <paramref name="failure"/>.
    /// </summary>
    private static LockInfo? Read(LockName name, RedisResult reply, long now, out StoreFailure? failure)
    {
        // Administration/inspect.lua defines the format of the reply.
        var parts = (RedisResult[])reply!;
        var waiters = (long)parts[0];
        failure = waiters < 0 ? ServerErrors.FromScriptError((string)parts[1]!) : null;
        if (failure is not null)
            return null;

        var count = (int)parts[1];
        var permits = (int)parts[2];
        if (count == 0 && waiters == 0)
            return null;
        var holders = HolderReply.Read(parts, start: 4, now);
        var type = holders.Count == 0 ? LockType.Mutex : KindSuffix.GetLockType(holders[0].LeaseId);
        return new LockInfo(name, type, holders, count, (int)waiters, permits == 0 ? null : permits)
        {
            Queue = HolderReply.ReadWaiters((RedisResult[])parts[3]!),
        };
    }

    private static LockUnavailableException CreateUnavailableException(LockName name, string operation, StoreFailure failure) =>
        failure.LockProblem is { } problem
            ? new LockUnavailableException(name, $"Lock '{name}' {problem}.", failure)
            : new LockUnavailableException(name, $"Lock '{name}' could not be {operation}: {failure.Message}.", failure);
}

using RedisLocking.Acquisition;
using RedisLocking.Core.Locks.Deadlocks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Deadlocks;
using RedisLocking.Jobs;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Administration;

/// <summary>Inspects, lists and force-releases the locks on a Redis server.</summary>
/// <param name="runner">Sends the scripts.</param>
/// <param name="stores">The two stores that can force-release a lock: one for mutexes, and one for locks that have permits, such as semaphores.</param>
/// <param name="background">Tracks the releases that are still in flight. A lock is read only after its pending release has completed.</param>
/// <param name="jobs">The job records.</param>
/// <param name="operationDeadline">The timeout of a call.</param>
internal sealed partial class RedisLockAdministration(
    ScriptRunner runner, IReadOnlyList<LockStore> stores, BackgroundReleases background, RedisJobRecords jobs, TimeSpan operationDeadline)
    : ILockAdministration
{
    private const int MaxLocksPerCall = 64;
    private const string AllNames = "*";
    private const string AnyLease = "";

    // A force-release script replies with [fencingToken, now, holderCount, id, expiresAt, ...] if it succeeds, and otherwise with only a status code.
    private const long NotHeldStatus = 0;
    private const long DeadlinePassedStatus = -2;

    private readonly KeyScan _scan = new(runner, operationDeadline);
    private readonly ReportStore _reports = new(runner, operationDeadline);

    public async ValueTask<LockInfo?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var (now, replies) = await InspectAsync([runner.Keys.ForLock(name)], ILockAdministration.MaxWaiters).ConfigureAwait(false);
            if (FindForeignDataFailure(replies[0]) is { } foreignDataFailure)
                throw foreignDataFailure;
            return ParseLockInfo(name, replies[0], now);
        }
        catch (StoreFailure failure)
        {
            throw CreateUnavailableException(name, "inspected", failure);
        }
    }

    public ValueTask<LockPage> ListAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        ValidatePageSize(size);
        var from = ParseCursor(cursor);
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<LockPage>(cancellationToken);

        var pattern = runner.Keys.GetLockPattern(prefix);
        return ListCoreAsync(prefix, pattern, runner.Keys.TryParseLockKey, filter: info => info.HolderCount > 0, from, size);
    }

    /// <summary>Lists the locks that have waiters. Only queue keys are matched, so a lock without waiters is scanned but never read.</summary>
    public ValueTask<LockPage> ListWaitedForAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        ValidatePageSize(size);
        var from = ParseCursor(cursor);
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<LockPage>(cancellationToken);

        var pattern = runner.Keys.GetQueuePattern(prefix);
        return ListCoreAsync(prefix, pattern, runner.Keys.TryParseQueueKey, filter: info => info.Waiters > 0, from, size);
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
        ForceReleaseCoreAsync(name, AnyLease, cancellationToken);

    public ValueTask<ForcedRelease?> ForceReleaseFromAsync(LockName name, string leaseId, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(leaseId);
        return ForceReleaseCoreAsync(name, leaseId, cancellationToken);
    }

    private async ValueTask<ForcedRelease?> ForceReleaseCoreAsync(LockName name, string leaseId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(name);
        cancellationToken.ThrowIfCancellationRequested();
        var keys = runner.Keys.ForLock(name);
        try
        {
            // The type of the lock is unknown, so try each store. A store returns a negative status if the lock belongs to the other store. If both
            // return a negative status, the lock type changed between the two calls, so start again.
            while (true)
            {
                foreach (var store in stores)
                {
                    var reply = await ForceWithDeadlineAsync(store, keys, leaseId).ConfigureAwait(false);
                    var tokenOrStatus = (long)reply[0];
                    if (tokenOrStatus == NotHeldStatus)
                        return null;
                    if (tokenOrStatus < 0)
                        continue;

                    var holders = HolderReply.Read(reply, start: 3, now: (long)reply[1]);
                    return new ForcedRelease(name, holders, new FencingToken(tokenOrStatus));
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
        // Inspect the lock only to read the Redis clock.
        var (serverNow, _) = await InspectAsync([keys], maxWaiters: 0).ConfigureAwait(false);
        var deadline = runner.Clock.Now + operationDeadline;
        try
        {
            var serverDeadline = serverNow + (long)operationDeadline.TotalMilliseconds;
            var reply = await store.ForceAsync(keys, ILockAdministration.MaxHolders, leaseId, serverDeadline, deadline).ConfigureAwait(false);
            if ((long)reply[0] == DeadlinePassedStatus)
                throw runner.CreateTimeoutFailure(mayHaveRun: false);
            return reply;
        }
        catch (StoreFailure failure) when (failure.MayHaveRun)
        {
            await DelayUntilAsync(deadline).ConfigureAwait(false);
            throw;
        }
    }

    private async Task DelayUntilAsync(TimeSpan deadline)
    {
        // Loop, because a timer can fire a few milliseconds early.
        var remaining = deadline - runner.Clock.Now;
        while (remaining > TimeSpan.Zero)
        {
            await Task.Delay(remaining + TimeSpan.FromMilliseconds(1), runner.Clock.Provider).ConfigureAwait(false);
            remaining = deadline - runner.Clock.Now;
        }
    }

    private static void ValidatePageSize(int size)
    {
        if (size is < 1 or > ILockAdministration.MaxPageSize)
            throw new ArgumentOutOfRangeException(nameof(size), size, "The page size must be between 1 and 1,000.");
    }

    private static ScanCursor ParseCursor(string? cursor) => cursor is null ? ScanCursor.First : ScanCursor.Parse(cursor);

    private async ValueTask<LockPage> ListCoreAsync(
        string prefix, string pattern, Func<string, LockKeys?> parseKey, Func<LockInfo, bool> filter, ScanCursor from, int size)
    {
        try
        {
            var (keys, nextCursor) = await ScanAsync(prefix, pattern, parseKey, from, size).ConfigureAwait(false);
            var locks = await ReadLocksAsync(keys, filter).ConfigureAwait(false);
            return new LockPage(locks, nextCursor);
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(prefix.Length == 0 ? AllNames : prefix, $"The locks could not be listed: {failure.Message}.", failure);
        }
    }

    private async Task<(LockKeys[] Keys, string? NextCursor)> ScanAsync(
        string prefix, string pattern, Func<string, LockKeys?> parseKey, ScanCursor from, int size)
    {
        var page = await _scan.GetPageAsync(pattern, from, size).ConfigureAwait(false);

        // Filter by prefix again, because Garnet matches patterns case-insensitively.
        var keys = page.Keys
            .Select(parseKey)
            .OfType<LockKeys>()
            .Where(candidate => candidate.Name.Value.StartsWith(prefix, StringComparison.Ordinal))
            .ToArray();
        return (keys, page.Next?.ToString());
    }

    /// <summary>
    /// Reads the locks that match the filter. A key with data that this version didn't write is skipped, so that it doesn't fail the entire listing.
    /// </summary>
    private async Task<List<LockInfo>> ReadLocksAsync(LockKeys[] keys, Func<LockInfo, bool> filter)
    {
        var locks = new List<LockInfo>(keys.Length);

        // In a Cluster, each lock is read separately, because a script can access only one hash slot.
        var locksPerCall = runner.Connection.Cluster.IsKnownToBeCluster ? 1 : MaxLocksPerCall;
        foreach (var chunk in keys.Chunk(locksPerCall))
        {
            var (now, replies) = await InspectAsync(chunk, maxWaiters: 0).ConfigureAwait(false);
            for (var index = 0; index < chunk.Length; index++)
            {
                if (FindForeignDataFailure(replies[index]) is not null)
                    continue;

                var info = ParseLockInfo(chunk[index].Name, replies[index], now);
                if (info is not null && filter(info))
                    locks.Add(info);
            }
        }

        return locks;
    }

    /// <summary>Runs <c>inspect.lua</c>, and returns the time on the Redis clock in milliseconds and one reply for each lock.</summary>
    private async Task<(long Now, RedisResult[] Replies)> InspectAsync(IReadOnlyList<LockKeys> locks, int maxWaiters)
    {
        await Task.WhenAll(locks.Select(keys => background.WaitAsync(keys.Name))).ConfigureAwait(false);
        var result = await runner.RunIdempotentAsync(
            AdministrationScripts.Inspect,
            isCluster => GetInspectKeys(locks, isCluster),
            [ILockAdministration.MaxHolders, maxWaiters],
            runner.Clock.Now + operationDeadline).ConfigureAwait(false);
        var reply = (RedisResult[])result!;
        return ((long)reply[0], reply[1..]);
    }

    private RedisKey[] GetInspectKeys(IReadOnlyList<LockKeys> locks, bool isCluster)
    {
        RedisKey[] scriptKeys = [.. locks.Select(keys => (RedisKey)keys.LockBytes), .. locks.Select(keys => keys.QueueBytes)];
        if (!isCluster)
            return scriptKeys;
        // The script doesn't read the fencing token counter. It uses the presence of that key in its arguments to detect that the server has hash
        // slots (see is_stranded in Scripting/session.lua).
        return [.. scriptKeys, .. locks.Select(keys => runner.GetCounterKey(keys.Name, isCluster))];
    }

    /// <summary>
    /// Returns a failure if the reply for a lock is <c>[-1, message]</c>, which indicates that its key contains data that this version didn't write.
    /// </summary>
    private static StoreFailure? FindForeignDataFailure(RedisResult reply)
    {
        var fields = (RedisResult[])reply!;
        var isError = (long)fields[0] < 0;
        return isError ? ServerErrors.FromScriptError((string)fields[1]!) : null;
    }

    /// <summary>
    /// Parses a reply of the form <c>[waiterCount, holderCount, permits, [waiterId, …], holderId, expiresAt, …]</c>. Returns null if the lock has no
    /// holders or waiters.
    /// </summary>
    private static LockInfo? ParseLockInfo(LockName name, RedisResult reply, long now)
    {
        var fields = (RedisResult[])reply!;
        var waiterCount = (long)fields[0];
        var holderCount = (int)fields[1];
        var permits = (int)fields[2];
        if (holderCount == 0 && waiterCount == 0)
            return null;

        var holders = HolderReply.Read(fields, start: 4, now);
        var type = holders.Count == 0 ? LockType.Mutex : KindSuffix.GetLockType(holders[0].LeaseId);
        int? semaphorePermits = permits == 0 ? null : permits;
        return new LockInfo(name, type, holders, holderCount, (int)waiterCount, semaphorePermits)
        {
            Queue = HolderReply.ReadWaiters((RedisResult[])fields[3]!),
        };
    }

    private static LockUnavailableException CreateUnavailableException(LockName name, string operation, StoreFailure failure) =>
        failure.LockProblem is { } problem
            ? new LockUnavailableException(name, $"Lock '{name}' {problem}.", failure)
            : new LockUnavailableException(name, $"Lock '{name}' could not be {operation}: {failure.Message}.", failure);
}

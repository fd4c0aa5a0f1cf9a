using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Deadlocks;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;
using RedisLocking.Leases;

namespace RedisLocking.Administration;

/// <summary>Implements <see cref="ILockAdministration"/> for an <see cref="InMemoryLockTable"/>.</summary>
internal sealed class InMemoryAdministration(InMemoryLockTable table, InMemoryJobRecords jobs) : ILockAdministration
{
    public ValueTask<LockInfo?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<LockInfo?>(cancellationToken);

        if (table.GetSnapshots([name]) is not [var snapshot])
            return ValueTask.FromResult<LockInfo?>(null);

        var info = ToLockInfo(snapshot) with { Queue = GetQueue(snapshot) };
        return new ValueTask<LockInfo?>(info);
    }

    public ValueTask<LockPage> ListAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
    {
        ValidateListing(prefix, size);
        var after = PageCursor.Decode(cursor);
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<LockPage>(cancellationToken)
            : new ValueTask<LockPage>(List(prefix, after, size));
    }

    public async ValueTask<IReadOnlyList<LockWait>> ListWaitsAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return await WaitListing.CreateAsync(table.GetLongWaits(), table.Now, this, cancellationToken).ConfigureAwait(false);
    }

    public ValueTask<ForcedRelease?> ForceReleaseAsync(LockName name, CancellationToken cancellationToken = default) =>
        ForceReleaseCoreAsync(name, leaseId: null, cancellationToken);

    public ValueTask<ForcedRelease?> ForceReleaseFromAsync(LockName name, string leaseId, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(leaseId);
        return ForceReleaseCoreAsync(name, leaseId, cancellationToken);
    }

    public ValueTask<JobPage> ListJobsAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
    {
        ValidateListing(prefix, size);
        var after = PageCursor.Decode(cursor);
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<JobPage>(cancellationToken);

        var (names, next) = SelectPage(jobs.GetNames(), prefix, after, size);
        var holders = table.GetSnapshots(names).ToDictionary(snapshot => snapshot.Name, snapshot => GetHolders(snapshot).FirstOrDefault());
        var found = names.Select(name => jobs.GetInfo(name) with { Holder = holders.GetValueOrDefault(name) });
        return new ValueTask<JobPage>(new JobPage(JobStates.OrderFailedFirst(found), next));
    }

    public ValueTask<JobRetryOutcome> RetryJobAsync(LockName name, DateTimeOffset occurrence, int attempts, CancellationToken cancellationToken = default)
    {
        JobRetries.ThrowIfInvalid(name, occurrence, attempts);
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<JobRetryOutcome>(cancellationToken)
            : new ValueTask<JobRetryOutcome>(jobs.Retry(name, occurrence, attempts));
    }

    public ValueTask<JobRunRequestOutcome> RequestJobRunAsync(LockName name, int? requestedRunCount = null, CancellationToken cancellationToken = default)
    {
        JobRunRequests.ThrowIfInvalid(name, requestedRunCount);
        return JobRunRequests.RequestAsync(jobs, name, requestedRunCount, cancellationToken);
    }

    private static void ValidateListing(string prefix, int size)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        ArgumentOutOfRangeException.ThrowIfLessThan(size, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(size, ILockAdministration.MaxPageSize);
    }

    private ValueTask<ForcedRelease?> ForceReleaseCoreAsync(LockName name, string? leaseId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<ForcedRelease?>(cancellationToken);

        var result = table.ForceRelease(name, leaseId);
        if (result is not { } released)
            return ValueTask.FromResult<ForcedRelease?>(null);
        return new ValueTask<ForcedRelease?>(new ForcedRelease(name, GetHolders(released.Snapshot), released.Token));
    }

    private LockPage List(string prefix, string? after, int size)
    {
        var (names, next) = SelectPage(table.GetNames(), prefix, after, size);
        return new LockPage([.. table.GetSnapshots(names).Select(ToLockInfo)], next);
    }

    // Sorts by name, because that order is stable while locks are acquired and released. The sort runs outside the table's internal lock.
    private static (List<LockName> Names, string? Next) SelectPage(IEnumerable<LockName> allNames, string prefix, string? after, int size)
    {
        var names = allNames
            .Where(name => name.Value.StartsWith(prefix, StringComparison.Ordinal))
            .Where(name => after is null || string.CompareOrdinal(name.Value, after) > 0)
            .OrderBy(name => name.Value, StringComparer.Ordinal)
            .Take(size + 1)
            .ToList();
        var page = names.Take(size).ToList();
        var next = names.Count > size ? PageCursor.Encode(page[^1]) : null;
        return (page, next);
    }

    private static LockInfo ToLockInfo(LockSnapshot snapshot) => new(
        snapshot.Name,
        ToLockType(snapshot.Kind),
        GetHolders(snapshot),
        snapshot.Holders.Count,
        snapshot.Waiters.Count,
        snapshot.Kind == InMemoryLockKind.Semaphore ? snapshot.Permits : null);

    private static LockType ToLockType(InMemoryLockKind kind) => kind switch
    {
        InMemoryLockKind.Mutex => LockType.Mutex,
        InMemoryLockKind.ReadWrite => LockType.ReadWrite,
        InMemoryLockKind.Semaphore => LockType.Semaphore,
        _ => LockType.Election,
    };

    private static LockHolder[] GetHolders(LockSnapshot snapshot) =>
        [.. snapshot.Holders.Select(ToLockHolder).OrderBy(holder => holder.ExpiresIn).Take(ILockAdministration.MaxHolders)];

    private static QueuedWaiter[] GetQueue(LockSnapshot snapshot) =>
        [.. snapshot.Waiters.Take(ILockAdministration.MaxWaiters).Select(ToQueuedWaiter)];

    private static QueuedWaiter ToQueuedWaiter(LockWaiter waiter) =>
        new(waiter.Terms.Owner, Environment.MachineName, Environment.ProcessId, ToReadWriteMode(waiter.Request.Mode), Since: null);

    private static LockMode? ToReadWriteMode(LockMode mode) => mode == LockMode.Exclusive ? null : mode;

    private static LockHolder ToLockHolder(IHolder holder)
    {
        var id = LeaseIdText.Parse(holder.LeaseId);
        return new LockHolder(
            holder.LeaseId, id.Owner, id.Machine, id.ProcessId, id.IsDetached, ToReadWriteMode(holder.Mode), id.Since, holder.ExpiresIn);
    }
}

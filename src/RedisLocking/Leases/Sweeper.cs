using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Leases;

/// <summary>
/// Removes lease IDs from Redis that have no holder in this process, so that they don't keep a lock held. An acquire call might have run even though
/// its reply was lost or its caller stopped waiting, and its packet might still arrive later. The sweeper therefore tries to delete the ID after 0, 1
/// and 2 seconds, and then every 5 seconds for 2 minutes, which is about how long TCP retransmits a packet. The series of attempts for one ID is called
/// a sweep.
/// </summary>
internal sealed class Sweeper(LeaseHost host) : IAsyncDisposable
{
    // Additional IDs, for example during an outage under full load, are left to expire by their TTL.
    private const int MaxIds = 65_536;

    private static readonly TimeSpan[] InitialOffsets = [TimeSpan.Zero, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2)];
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(2);

    // A healthy server responds much faster. If the server is down, disposing the provider shouldn't take another full timeout.
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<SweepOperation> _sweeping = [];
    private volatile Task _immediateRetry = Task.CompletedTask;

    /// <summary>Gets the number of IDs that are being swept.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _sweeping.Count;
        }
    }

    /// <summary>Deletes a lease ID from Redis, and retries for two minutes if the ID isn't found.</summary>
    /// <param name="leaseId">The ID, which must not belong to a current lease.</param>
    /// <param name="delete">Deletes the ID if Redis has it, and returns whether it did.</param>
    /// <param name="onEnd">Called when the sweeper stops trying.</param>
    public void Sweep(string leaseId, Func<Task<bool>> delete, Action? onEnd = null)
    {
        var operation = new SweepOperation(this, leaseId, delete, onEnd);
        var isAdded = false;
        lock (_gate)
        {
            if (_sweeping.Count < MaxIds)
                isAdded = _sweeping.Add(operation);
        }

        if (isAdded)
            operation.Start();
        else
            onEnd?.Invoke();
    }

    /// <summary>
    /// Immediately retries the deletion of all IDs after the connection was restored. Otherwise, a caller that waited during the outage might be
    /// blocked by the lease ID of its own previous attempt.
    /// </summary>
    public void RetryNow()
    {
        // Every connection to every server reports that it was restored, so skip the call if a retry is already running.
        if (_immediateRetry.IsCompleted)
            _immediateRetry = TryDeleteAllAsync();
    }

    /// <summary>Makes a final attempt to delete the remaining IDs, for at most one second. IDs that aren't deleted expire by their TTL.</summary>
    public ValueTask DisposeAsync() => new(DrainAsync(Task.CompletedTask));

    /// <summary>Makes a final attempt to delete the remaining IDs, and waits for <paramref name="otherCleanup"/>, for at most one second in total.</summary>
    public Task DrainAsync(Task otherCleanup)
    {
        var finalAttempts = TryDeleteAllAsync();
        var drained = Task.WhenAll(finalAttempts, otherCleanup);
        var timeout = Task.Delay(DrainTimeout, host.Clock.Provider);
        return Task.WhenAny(drained, timeout);
    }

    private Task<bool[]> TryDeleteAllAsync()
    {
        SweepOperation[] remaining;
        lock (_gate)
            remaining = [.. _sweeping];
        return Task.WhenAll(remaining.Select(operation => operation.TryDeleteAsync()));
    }

    private LeaseHost Host => host;

    private void Remove(SweepOperation operation)
    {
        lock (_gate)
            _sweeping.Remove(operation);
    }

    private sealed class SweepOperation(Sweeper sweeper, string leaseId, Func<Task<bool>> delete, Action? onEnd) : IScheduled
    {
        private TimeSpan _startedAt;
        private int _attempts;
        private volatile bool _isDeleted;
        private WheelLinks _links;

        private LeaseHost Host => sweeper.Host;

        ref WheelLinks IScheduled.Links => ref _links;

        public void Start()
        {
            _startedAt = Host.Clock.Now;
            OnDue();
        }

        public void OnDue() => _ = DeleteOrRescheduleAsync();

        /// <summary>Makes one attempt. Returns true if the ID was found and deleted.</summary>
        public async Task<bool> TryDeleteAsync()
        {
            if (_isDeleted)
                return true;
            try
            {
                var wasFound = await delete().ConfigureAwait(false);
                if (!wasFound)
                    return false;
            }
            catch (StoreFailure)
            {
                // Redis is still unavailable. Either a later attempt deletes the ID, or it expires.
                return false;
            }

            _isDeleted = true;
            Host.Metrics.RecordSweep();
            Host.OutageLog.For(Host.Logger).OrphanedLeaseDeleted(leaseId);
            return true;
        }

        /// <summary>Returns the time from the start of the sweep until the attempt with the specified zero-based index.</summary>
        private static TimeSpan GetOffset(int attempt)
        {
            if (attempt < InitialOffsets.Length)
                return InitialOffsets[attempt];

            var intervalCount = attempt - InitialOffsets.Length + 1;
            return InitialOffsets[^1] + (intervalCount * RetryInterval);
        }

        private async Task DeleteOrRescheduleAsync()
        {
            var isDeleted = await TryDeleteAsync().ConfigureAwait(false);
            _attempts++;
            var offset = GetOffset(_attempts);
            var next = _startedAt + offset;
            var now = Host.Clock.Now;
            var isFinished = isDeleted || offset > MaxDuration;
            if (!isFinished)
            {
                var isRescheduled = Host.Wheel.Schedule(this, next > now ? next : now);
                if (isRescheduled)
                    return;
            }

            sweeper.Remove(this);
            onEnd?.Invoke();
        }
    }
}

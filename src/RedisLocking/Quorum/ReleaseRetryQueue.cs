using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Quorum;

/// <summary>
/// Retries the releases that one server of a quorum didn't confirm. A release succeeds as soon as a majority confirms it, but a server that still has
/// the old lease can't grant the lock again until that lease expires, which reduces the fault tolerance by one server. Only one batch is sent at a
/// time, because a server that is down fails every release.
/// </summary>
internal sealed class ReleaseRetryQueue(ICallQueue releases, TimingWheel wheel) : IScheduled
{
    // When the limit is reached, new releases are dropped rather than old ones, because a server that has been unavailable for a long time never
    // received the newer leases.
    private const int MaxPending = 65_536;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (LockKeys Keys, TimeSpan Due)> _pending = new(StringComparer.Ordinal);
    private bool _isRunning;
    private WheelLinks _links;

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>Schedules the retry of a release.</summary>
    /// <param name="keys">The keys of the lock.</param>
    /// <param name="leaseId">The ID, which must not belong to a current lease.</param>
    /// <param name="notBefore">The time at which the lease's MinHold elapses, if it has one.</param>
    public void Add(LockKeys keys, string leaseId, TimeSpan notBefore = default)
    {
        lock (_gate)
        {
            var now = wheel.Now;
            if (_pending.Count < MaxPending)
                _pending.TryAdd(leaseId, (keys, notBefore > now ? notBefore : now));
            if (!_isRunning)
                _isRunning = wheel.Schedule(this, now);
        }
    }

    public void OnDue() => _ = RunAsync();

    /// <summary>Sends the releases that are due, until none is left or one of them fails.</summary>
    public async Task SendDueAsync()
    {
        while (CreateDueBatch() is { Length: > 0 } batch)
        {
            foreach (var call in batch)
                releases.Send(call);

            Task replies = Task.WhenAll(batch.Select(static release => release.Reply));
            await replies.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var confirmed = Array.FindAll(batch, static release => release.Reply.IsCompletedSuccessfully);
            lock (_gate)
            {
                foreach (var call in confirmed)
                    _pending.Remove(call.Id);
            }

            if (confirmed.Length < batch.Length)
                return;
        }
    }

    private async Task RunAsync()
    {
        await SendDueAsync().ConfigureAwait(false);
        lock (_gate)
        {
            var now = wheel.Now;
            foreach (var (id, (_, due)) in _pending)
            {
                if (now - due > MaxDuration)
                    _pending.Remove(id);
            }

            if (_pending.Count > 0)
                _isRunning = wheel.Schedule(this, now + RetryInterval);
            else
                _isRunning = false;
        }
    }

    private AwaitableCall[] CreateDueBatch()
    {
        lock (_gate)
        {
            var now = wheel.Now;
            var due = _pending.Where(pending => pending.Value.Due <= now).Take(BatchedScript.MaxForegroundLocks);
            return [.. due.Select(static pending => new AwaitableCall(pending.Value.Keys, pending.Key))];
        }
    }
}

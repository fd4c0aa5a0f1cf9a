using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Leases;

/// <summary>
/// Removes lease ids from Redis that have no holder in this process, so that they do not keep a lock. An acquire may have run although its answer was
/// lost or its caller has left, and its packet may even arrive later. The id is therefore compared and deleted after 0, 1 and 2 s, and then every 5 s
/// for 2 minutes, which is about as long as TCP retransmits a packet.
/// </summary>
internal sealed class Sweeper(LeaseHost host) : IAsyncDisposable
{
    // If there are more, for example because Redis is down under full load, the ids end by their TTL.
    private const int MostAtOnce = 65_536;

    private static readonly TimeSpan[] First = [TimeSpan.Zero, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2)];
    private static readonly TimeSpan Then = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(2);

    // A running server answers much faster. If the server is down, closing the provider should not take another full timeout.
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<Swept> _sweeping = [];
    private volatile Task _hurrying = Task.CompletedTask;

    /// <summary>The number of ids that are being swept.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _sweeping.Count;
        }
    }

    /// <summary>Deletes the lease with this id, now and whenever it appears within two minutes.</summary>
    /// <param name="leaseId">The id, which no current lease has.</param>
    /// <param name="delete">Compares and deletes the id. Returns true if it existed.</param>
    /// <param name="onEnd">Called when the sweeper stops trying.</param>
    public void Sweep(string leaseId, Func<Task<bool>> delete, Action? onEnd = null)
    {
        var swept = new Swept(this, leaseId, delete, onEnd);
        bool isAdded;
        lock (_gate)
            isAdded = _sweeping.Count < MostAtOnce && _sweeping.Add(swept);

        if (isAdded)
            swept.Start();
        else
            onEnd?.Invoke();
    }

    /// <summary>Tries all ids now, because Redis is back. A caller that has waited for Redis may stand behind its own earlier id.</summary>
    public void Hurry()
    {
        // Each connection of each server reports its return.
        if (_hurrying.IsCompleted)
            _hurrying = TryAllAsync();
    }

    /// <summary>Tries once more to delete the remaining ids, for one second at most. The others end by their TTL.</summary>
    public ValueTask DisposeAsync() => new(DrainAsync(Task.CompletedTask));

    /// <summary>Same, and waits for other calls that clean up within the same second.</summary>
    public Task DrainAsync(Task others) => Task.WhenAny(Task.WhenAll(TryAllAsync(), others), Task.Delay(DrainTimeout, host.Clock.Provider));

    private Task<bool[]> TryAllAsync()
    {
        Swept[] left;
        lock (_gate)
            left = [.. _sweeping];
        return Task.WhenAll(left.Select(swept => swept.TryAsync()));
    }

    private LeaseHost Host => host;

    private void Done(Swept swept)
    {
        lock (_gate)
            _sweeping.Remove(swept);
    }

    private sealed class Swept(Sweeper sweeper, string leaseId, Func<Task<bool>> delete, Action? onEnd) : IScheduled
    {
        private TimeSpan _began;
        private int _attempts;
        private volatile bool _isDeleted;
        private WheelLinks _links;

        private LeaseHost Host => sweeper.Host;

        ref WheelLinks IScheduled.Links => ref _links;

        public void Start()
        {
            _began = Host.Clock.Now;
            OnDue();
        }

        public void OnDue() => _ = TryAndGoOnAsync();

        /// <summary>Tries once. Returns true if the id was found and deleted.</summary>
        public async Task<bool> TryAsync()
        {
            if (_isDeleted)
                return true;
            try
            {
                if (!await delete().ConfigureAwait(false))
                    return false;
            }
            catch (StoreFailure)
            {
                // Redis still does not answer. The next attempt deletes the id, or it ends by its TTL.
                return false;
            }

            _isDeleted = true;
            Host.Metrics.Swept();
            Host.Logger.Swept(leaseId);
            return true;
        }

        private async Task TryAndGoOnAsync()
        {
            var swept = await TryAsync().ConfigureAwait(false);
            _attempts++;
            var next = _began + (_attempts < First.Length ? First[_attempts] : First[^1] + ((_attempts - First.Length + 1) * Then));
            var now = Host.Clock.Now;
            if (swept || next - _began > Longest || !Host.Wheel.Schedule(this, next > now ? next : now))
            {
                sweeper.Done(this);
                onEnd?.Invoke();
            }
        }
    }
}

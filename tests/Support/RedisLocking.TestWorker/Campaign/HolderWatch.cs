using System.Collections.Concurrent;
using RedisLocking.TestWorker.Starvation;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// Reports each lease as held until its <c>Lost</c> callback runs. It never queries the lease, because that would check the clock and hide a late
/// notification. It uses a dedicated thread, so it keeps running when the thread pool is blocked.
/// </summary>
internal sealed class HolderWatch
{
    // The number of rounds by which a callback can be late. Rounds are used instead of time, because a paused process or a busy machine delays this
    // thread and the library's threads equally.
    private const int RoundsOfGrace = 20;

    private static readonly TimeSpan BetweenRounds = TimeSpan.FromMilliseconds(15);

    private readonly ConcurrentDictionary<int, (long Since, CancellationToken Lost)> _held = [];
    private readonly EventLog _log;
    private readonly ApplicationCode _application;

    public HolderWatch(EventLog log, ApplicationCode application)
    {
        _log = log;
        _application = application;
        new Thread(Watch) { IsBackground = true }.Start();
    }

    /// <summary>
    /// Gets or sets a value indicating whether holders retain their leases until they're lost, so that a fault affects leases that need renewal.
    /// </summary>
    public bool HoldersStay
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Gets a value indicating whether holders can check their leases. During an application code fault, they rely only on the <c>Lost</c> token.
    /// </summary>
    public bool HoldersMayLook => !_application.IsPlugged;

    public void Add(int ask, CancellationToken lost)
    {
        _held[ask] = (EventLog.Now, lost);
        try
        {
            lost.Register(() =>
            {
                Remove(ask);
                _log.Say("lost", EventLog.Now, ask);
                _application.OnLost();
            });
        }
        catch (ApplicationCodeException)
        {
            // The lease was already lost, so the callback ran here.
        }
    }

    public bool IsHeld(int ask) => _held.ContainsKey(ask);

    public void Remove(int ask) => _held.TryRemove(ask, out _);

    /// <summary>
    /// Blocks the thread pool for the specified time. Meanwhile, a lease is reported as held until its <c>Lost</c> token is canceled, with no grace
    /// period.
    /// </summary>
    public void Starve(TimeSpan length)
    {
        using var blocked = new BlockedPool();
        for (var began = EventLog.Now; TimeProvider.System.GetElapsedTime(began) < length; Thread.Sleep(5))
        {
            foreach (var (ask, (_, lost)) in _held)
            {
                // Read the clock first, so that the lease was still held at the logged time.
                var at = EventLog.Now;
                if (!lost.IsCancellationRequested)
                    _log.Say("kept", at, ask);
            }
        }
    }

    private void Watch()
    {
        for (var rounds = new Queue<long>(); ; Thread.Sleep(BetweenRounds))
        {
            rounds.Enqueue(EventLog.Now);
            if (rounds.Count <= RoundsOfGrace)
                continue;

            var at = rounds.Dequeue();
            foreach (var (ask, (since, _)) in _held)
            {
                if (since < at)
                    _log.Say("kept", at, ask);
            }
        }
    }
}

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
    private const int GraceRounds = 20;

    private static readonly TimeSpan RoundInterval = TimeSpan.FromMilliseconds(15);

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
    public bool HoldUntilLost
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Gets a value indicating whether holders can check their leases. During an application code fault, they rely only on the <c>Lost</c> token.
    /// </summary>
    public bool CanCheckLeases => !_application.IsAttached;

    public void Add(int attemptId, CancellationToken lost)
    {
        _held[attemptId] = (EventLog.Now, lost);
        try
        {
            lost.Register(() =>
            {
                Remove(attemptId);
                _log.LogEvent("lost", EventLog.Now, attemptId);
                _application.OnLost();
            });
        }
        catch (ApplicationCodeException)
        {
            // The lease was already lost, so the callback ran here.
        }
    }

    public bool IsHeld(int attemptId) => _held.ContainsKey(attemptId);

    public void Remove(int attemptId) => _held.TryRemove(attemptId, out _);

    /// <summary>
    /// Blocks the thread pool for the specified time. Meanwhile, a lease is reported as held until its <c>Lost</c> token is canceled, with no grace
    /// period.
    /// </summary>
    public void Starve(TimeSpan duration)
    {
        using var blocked = new BlockedPool();
        var started = EventLog.Now;
        while (TimeProvider.System.GetElapsedTime(started) < duration)
        {
            foreach (var (attemptId, (_, lost)) in _held)
            {
                // Read the clock first, so that the lease was still held at the logged time.
                var at = EventLog.Now;
                if (!lost.IsCancellationRequested)
                    _log.LogEvent("kept", at, attemptId);
            }

            Thread.Sleep(5);
        }
    }

    private void Watch()
    {
        var rounds = new Queue<long>();
        while (true)
        {
            rounds.Enqueue(EventLog.Now);
            if (rounds.Count > GraceRounds)
                LogLeasesHeldAt(rounds.Dequeue());

            Thread.Sleep(RoundInterval);
        }
    }

    private void LogLeasesHeldAt(long at)
    {
        foreach (var (attemptId, (since, _)) in _held)
        {
            if (since < at)
                _log.LogEvent("kept", at, attemptId);
        }
    }
}

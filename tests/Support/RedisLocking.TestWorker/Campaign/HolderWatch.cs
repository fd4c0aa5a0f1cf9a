using System.Collections.Concurrent;
using RedisLocking.TestWorker.Starvation;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// Reports each lease as held until a callback of its token has run. It never reads the lease again, because that would check the clock and
/// hide a late signal. It has a thread of its own, so a blocked thread pool does not stop it.
/// </summary>
internal sealed class HolderWatch
{
    // The callback may be this many rounds late. Rounds are counted instead of time, because a stopped process or a busy machine delays this
    // thread as it delays those of the library.
    private const int RoundsOfGrace = 20;

    private static readonly TimeSpan BetweenRounds = TimeSpan.FromMilliseconds(15);

    private readonly ConcurrentDictionary<int, (long Since, CancellationToken Lost)> _held = [];
    private readonly EventLog _log;
    private readonly ApplicationCode _application;

    public HolderWatch(EventLog log, ApplicationCode application)
    {
        (_log, _application) = (log, application);
        new Thread(Watch) { IsBackground = true }.Start();
    }

    /// <summary>Whether holders keep their leases until they are lost, so that a fault meets leases that need renewals.</summary>
    public bool HoldersStay
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>False during a fault of the application's code: all holders then rely on their tokens.</summary>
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

    /// <summary>Blocks the thread pool for that long. Meanwhile a lease counts as held until its token is cancelled, without any grace.</summary>
    public void Starve(TimeSpan length)
    {
        using var blocked = new BlockedPool();
        for (var began = EventLog.Now; TimeProvider.System.GetElapsedTime(began) < length; Thread.Sleep(5))
        {
            foreach (var (ask, (_, lost)) in _held)
            {
                // The clock is read first: the lease was held then.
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

using System.Numerics;
using RedisLocking.Core.Threads;

namespace RedisLocking.Timing;

/// <summary>
/// Schedules any number of callbacks with a single timer. This is a hashed timing wheel (Varghese and Lauck, 1987, scheme 6): each tick maps to a
/// slot, and an entry is stored in the slot of its due time, regardless of how many rotations away that is. Adding and removing an entry therefore
/// take constant time. The timer is set for the next occupied slot, and doesn't run while the wheel is empty.
/// </summary>
internal sealed class TimingWheel : IDisposable
{
    private const int SlotCount = 512;
    private const int BitsPerWord = 64;

    // The duration of one tick of the wheel, in TimeSpan ticks. Variables named "tick" count ticks of the wheel.
    private const long TicksPerSlot = 5 * TimeSpan.TicksPerMillisecond;

    // A timer doesn't advance while the machine is suspended. This is the longest that the wheel takes to detect the elapsed time after resuming.
    private const double MaxSleepMilliseconds = 250;

    private readonly Lock _gate = new();
    private readonly MonotonicClock _clock;
    private readonly ITimer _timer;
    private readonly List<IScheduled> _due = [];

    // For each slot, the first entry of its linked list, and a bit that is set while that list isn't empty.
    private readonly IScheduled?[] _heads = new IScheduled?[SlotCount];
    private readonly ulong[] _occupied = new ulong[SlotCount / BitsPerWord];

    // The tick that the timer is set for, or long.MaxValue if it isn't set.
    private long _armedTick = long.MaxValue;
    private long _lastProcessedTick;
    private bool _disposed;

    public TimingWheel(MonotonicClock clock)
    {
        _clock = clock;
        _timer = ThreadTimer.Create(clock.Provider, static wheel => ((TimingWheel)wheel!).OnTimer(), this);
    }

    public TimeSpan Now => _clock.Now;

    /// <summary>Gets a callback that receives all due entries and the current time before the first entry is called.</summary>
    public Action<List<IScheduled>, TimeSpan>? OnEntriesDue { get; init; }

    /// <summary>
    /// Schedules or reschedules an entry, which is called at <paramref name="due"/> or up to 5 ms later. Returns false if the wheel is disposed.
    /// </summary>
    public bool Schedule(IScheduled entry, TimeSpan due)
    {
        lock (_gate)
        {
            if (_disposed)
                return false;

            Unlink_NeedsGate(entry);

            // Round up, so that the entry is never called early. An entry that is already due is called at the next tick.
            var dueTick = (due.Ticks + TicksPerSlot - 1) / TicksPerSlot;
            var tick = Math.Max(dueTick, _lastProcessedTick + 1);
            Link_NeedsGate(entry, tick);
            if (tick < _armedTick)
                Arm_NeedsGate(tick);
            return true;
        }
    }

    /// <summary>Removes an entry. If the entry isn't scheduled, this method returns without taking the lock.</summary>
    public void Cancel(IScheduled entry)
    {
        if (Volatile.Read(ref entry.Links.DueTick) == 0)
            return;
        lock (_gate)
            Unlink_NeedsGate(entry);
    }

    /// <summary>Returns a snapshot of all scheduled entries.</summary>
    public IReadOnlyList<IScheduled> GetEntries()
    {
        lock (_gate)
        {
            var entries = new List<IScheduled>();
            foreach (var head in _heads)
            {
                for (var entry = head; entry is not null; entry = entry.Links.Next)
                    entries.Add(entry);
            }

            return entries;
        }
    }

    /// <summary>Stops the timer, so that no further entries are called.</summary>
    public void Dispose()
    {
        lock (_gate)
            _disposed = true;
        _timer.Dispose();
    }

    private void OnTimer()
    {
        // The timers of an injected clock fire on threads that this library doesn't own.
        using var critical = TimeCritical.Enter();

        // Probe the thread pool here. Every pending call has an entry, so this method runs multiple times before the call's deadline.
        ThreadPoolProbe.Shared.Request();

        // Process one tick at a time, because the timer can fire again while its callback is running.
        lock (_due)
        {
            lock (_gate)
            {
                if (_disposed)
                    return;
                CollectDue_NeedsGate(_clock.Now.Ticks / TicksPerSlot);
            }

            OnEntriesDue?.Invoke(_due, _clock.Now);
            foreach (var entry in _due)
                entry.OnDue();
            _due.Clear();
        }
    }

    /// <summary>Moves the entries that are due to <c>_due</c>, and sets the timer for the next occupied slot.</summary>
    private void CollectDue_NeedsGate(long nowTick)
    {
        // After a long pause, one rotation is enough to visit every slot.
        var firstTick = Math.Max(_lastProcessedTick + 1, nowTick - SlotCount + 1);
        for (var tick = firstTick; tick <= nowTick; tick++)
        {
            for (var entry = _heads[tick % SlotCount]; entry is not null;)
            {
                var next = entry.Links.Next;
                if (entry.Links.DueTick <= nowTick)
                {
                    Unlink_NeedsGate(entry);
                    _due.Add(entry);
                }

                entry = next;
            }
        }

        _lastProcessedTick = Math.Max(_lastProcessedTick, nowTick);
        _armedTick = long.MaxValue;
        if (FindNextOccupiedTick_NeedsGate(_lastProcessedTick + 1) is { } upcoming)
            Arm_NeedsGate(upcoming);
    }

    private void Arm_NeedsGate(long tick)
    {
        _armedTick = tick;
        var delay = TimeSpan.FromTicks(tick * TicksPerSlot) - _clock.Now;

        // Round up to the timer resolution of 1 ms. A timer that fired early would only have to be set again.
        var milliseconds = Math.Clamp(Math.Ceiling(delay.TotalMilliseconds), 1, MaxSleepMilliseconds);
        _timer.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Returns the first tick, starting at <paramref name="from"/>, whose slot has an entry, or null if the wheel is empty.</summary>
    private long? FindNextOccupiedTick_NeedsGate(long from)
    {
        var start = (int)(from % SlotCount);
        var bitsFromStart = ulong.MaxValue << (start % BitsPerWord);

        // The word that contains the start is read twice: first the slots from the start on, and after a full rotation, the slots before it.
        for (var word = 0; word <= _occupied.Length; word++)
        {
            var index = ((start / BitsPerWord) + word) % _occupied.Length;
            var bits = _occupied[index];
            if (word == 0)
                bits &= bitsFromStart;
            else if (word == _occupied.Length)
                bits &= ~bitsFromStart;
            if (bits == 0)
                continue;

            var slot = (index * BitsPerWord) + BitOperations.TrailingZeroCount(bits);
            return from + ((slot - start + SlotCount) % SlotCount);
        }

        return null;
    }

    private void Link_NeedsGate(IScheduled entry, long tick)
    {
        var slot = (int)(tick % SlotCount);
        ref var links = ref entry.Links;
        links.DueTick = tick;
        links.Previous = null;
        links.Next = _heads[slot];
        if (links.Next is { } next)
            next.Links.Previous = entry;
        _heads[slot] = entry;
        _occupied[slot / BitsPerWord] |= 1UL << (slot % BitsPerWord);
    }

    private void Unlink_NeedsGate(IScheduled entry)
    {
        ref var links = ref entry.Links;
        if (links.DueTick == 0)
            return;

        var slot = (int)(links.DueTick % SlotCount);
        if (links.Next is { } next)
            next.Links.Previous = links.Previous;
        if (links.Previous is { } previous)
            previous.Links.Next = links.Next;
        else
            _heads[slot] = links.Next;
        if (_heads[slot] is null)
            _occupied[slot / BitsPerWord] &= ~(1UL << (slot % BitsPerWord));
        links = default;
    }
}

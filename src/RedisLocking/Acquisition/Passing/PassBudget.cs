namespace RedisLocking.Acquisition;

/// <summary>
/// Determines how long a confirmation from Redis allows a lock to pass between callers in this process (see <see cref="Turn"/>). The budget is three
/// times the provider's shortest recent round trip, within the specified limits. This class is thread-safe.
/// </summary>
/// <remarks>
/// A failover can both delay replies and lose locks, so delayed replies must not extend the budget. One fast reply therefore shortens the budget
/// immediately, whereas it grows only after a whole window of slower round trips. Calls that overlap count as one round trip, because a single stall
/// delays all of them.
/// </remarks>
/// <param name="min">The initial and minimum budget.</param>
/// <param name="max">The maximum budget. If it equals <paramref name="min"/>, the budget is fixed.</param>
internal sealed class PassBudget(TimeSpan min, TimeSpan max)
{
    // The budget is measured from the request, so the reply uses up one round trip. The next confirmation is in flight during the last one. The
    // round trip between them allows for replies that are slower than the fastest.
    private const int RoundTripsPerBudget = 3;
    private const int RoundTripsPerWindow = 16;

    private readonly Lock _gate = new();
    private long _budgetTicks = min.Ticks;
    private long _windowMinTicks = long.MaxValue;
    private long _previousWindowMinTicks; // Initially zero, which keeps the budget at its minimum during the first window.
    private int _roundTripsInWindow;
    private TimeSpan _lastCountedReplyAt;

    public TimeSpan Current => TimeSpan.FromTicks(Volatile.Read(ref _budgetTicks));

    /// <summary>Records the round trip of a call that acquired or confirmed a lock.</summary>
    public void RecordRoundTrip(TimeSpan sentAt, TimeSpan repliedAt)
    {
        if (min == max)
            return;

        lock (_gate)
        {
            _windowMinTicks = Math.Min(_windowMinTicks, (repliedAt - sentAt).Ticks);
            var overlapsCountedCall = sentAt < _lastCountedReplyAt;
            if (!overlapsCountedCall)
                CountRoundTrip_NeedsGate(repliedAt);

            var minRoundTripTicks = Math.Min(_windowMinTicks, _previousWindowMinTicks);
            var budgetTicks = Math.Clamp(RoundTripsPerBudget * minRoundTripTicks, min.Ticks, max.Ticks);
            Volatile.Write(ref _budgetTicks, budgetTicks);
        }
    }

    private void CountRoundTrip_NeedsGate(TimeSpan repliedAt)
    {
        _lastCountedReplyAt = repliedAt;
        _roundTripsInWindow++;
        if (_roundTripsInWindow < RoundTripsPerWindow)
            return;

        _previousWindowMinTicks = _windowMinTicks;
        _windowMinTicks = long.MaxValue;
        _roundTripsInWindow = 0;
    }
}

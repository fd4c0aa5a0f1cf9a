namespace RedisLocking.Timing;

/// <summary>
/// Represents an object that a <see cref="TimingWheel"/> calls at a scheduled time. The object contains the fields that link it into the wheel.
/// </summary>
internal interface IScheduled
{
    /// <summary>Gets the links, which only the wheel modifies.</summary>
    ref WheelLinks Links { get; }

    /// <summary>
    /// Called at the scheduled time, after the object was removed from the wheel. Runs on the wheel's timer, so it must return
    /// quickly and must not run user code.
    /// </summary>
    void OnDue();
}

/// <summary>Links an <see cref="IScheduled"/> object into the wheel.</summary>
internal struct WheelLinks
{
    public IScheduled? Previous;
    public IScheduled? Next;

    /// <summary>The tick at which the object is due, starting at 1, or 0 if it isn't scheduled.</summary>
    public long DueTick;
}

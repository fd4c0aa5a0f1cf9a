using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Turns off cascading until it's disposed. During a reload, only the database determines which dependents were deleted.</summary>
internal sealed class CascadePause : IDisposable
{
    private readonly ChangeTracker _tracker;
    private readonly CascadeTiming _cascadeDeleteTiming;
    private readonly CascadeTiming _deleteOrphansTiming;

    public CascadePause(ChangeTracker tracker)
    {
        _tracker = tracker;
        _cascadeDeleteTiming = tracker.CascadeDeleteTiming;
        _deleteOrphansTiming = tracker.DeleteOrphansTiming;
        tracker.CascadeDeleteTiming = CascadeTiming.Never;
        tracker.DeleteOrphansTiming = CascadeTiming.Never;
    }

    public void Dispose()
    {
        _tracker.CascadeDeleteTiming = _cascadeDeleteTiming;
        _tracker.DeleteOrphansTiming = _deleteOrphansTiming;
    }
}

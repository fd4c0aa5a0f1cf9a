using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>Turns off the automatic detection of changes until it is disposed.</summary>
internal sealed class DetectionPause : IDisposable
{
    private readonly ChangeTracker _tracker;
    private readonly bool _wasEnabled;

    public DetectionPause(ChangeTracker tracker)
    {
        (_tracker, _wasEnabled) = (tracker, tracker.AutoDetectChangesEnabled);
        tracker.AutoDetectChangesEnabled = false;
    }

    public void Dispose() => _tracker.AutoDetectChangesEnabled = _wasEnabled;
}

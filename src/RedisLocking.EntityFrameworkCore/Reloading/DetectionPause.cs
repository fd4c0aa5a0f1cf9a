using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Turns off automatic change detection until it's disposed.</summary>
internal sealed class DetectionPause : IDisposable
{
    private readonly ChangeTracker _tracker;
    private readonly bool _wasEnabled;

    public DetectionPause(ChangeTracker tracker)
    {
        _tracker = tracker;
        _wasEnabled = tracker.AutoDetectChangesEnabled;
        tracker.AutoDetectChangesEnabled = false;
    }

    public void Dispose() => _tracker.AutoDetectChangesEnabled = _wasEnabled;
}

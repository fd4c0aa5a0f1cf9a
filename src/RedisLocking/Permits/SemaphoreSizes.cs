using Microsoft.Extensions.Logging;
using RedisLocking.Diagnostics;

namespace RedisLocking.Permits;

/// <summary>Logs a warning, once per semaphore, when another provider uses a different number of permits.</summary>
internal sealed class SemaphoreSizes(ILogger logger)
{
    // Names can come from user input, so the set is bounded. After it's cleared, a warning can be logged again.
    private const int MostRemembered = 1024;

    private readonly Lock _gate = new();
    private readonly HashSet<LockName> _told = [];

    public void Differ(LockName name, int permits)
    {
        lock (_gate)
        {
            if (_told.Count == MostRemembered)
                _told.Clear();
            if (!_told.Add(name))
                return;
        }

        logger.OtherPermitCount(name, permits);
    }
}

using Microsoft.Extensions.Logging;
using RedisLocking.Diagnostics;

namespace RedisLocking.Permits;

/// <summary>Logs a warning, once per semaphore, when another provider uses a different number of permits.</summary>
internal sealed class PermitCountMismatchLog(ILogger logger)
{
    // Names can come from user input, so the set is bounded. After it's cleared, a warning can be logged again.
    private const int MaxNames = 1024;

    private readonly Lock _gate = new();
    private readonly HashSet<LockName> _logged = [];

    public void Report(LockName name, int permits)
    {
        lock (_gate)
        {
            if (_logged.Count == MaxNames)
                _logged.Clear();
            if (!_logged.Add(name))
                return;
        }

        logger.PermitCountMismatch(name, permits);
    }
}

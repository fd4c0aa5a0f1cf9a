using System.Collections.Concurrent;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Configuration;

/// <summary>
/// Remembers, for one registered context type, the endpoints and message types whose transactions should wait asynchronously for a connection pooler when
/// they begin. That applies only while their synchronous token checks are <em>immediate</em>, which means that they directly follow that point.
/// </summary>
internal sealed class BlockingRequests
{
    // A handler that waits only in some requests must remain excluded. One that was delayed once by a garbage collection must not be excluded forever.
    private const int ChecksAfterDelay = 100;

    // For each request name, the number of immediate checks that are still required.
    private readonly ConcurrentDictionary<string, int> _requiredChecks = new(StringComparer.Ordinal);

    public bool ContainsCurrent => RunningRequest.Innermost is { } request && _requiredChecks.TryGetValue(request.Name, out var required) && required == 0;

    /// <summary>Reports that the current request is behind a pooler, and that its check was immediate.</summary>
    public void OnImmediateCheck()
    {
        if (RunningRequest.Innermost is { } request)
            _requiredChecks.AddOrUpdate(request.Name, addValue: 0, static (_, required) => Math.Max(required - 1, 0));
    }

    /// <summary>Reports that the current request has waited for a long time before its check.</summary>
    public void OnDelayedCheck()
    {
        if (RunningRequest.Innermost is { } request)
            _requiredChecks[request.Name] = ChecksAfterDelay;
    }
}

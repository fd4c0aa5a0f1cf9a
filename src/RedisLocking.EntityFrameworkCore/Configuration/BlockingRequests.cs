using System.Collections.Concurrent;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.EntityFrameworkCore.Configuration;

/// <summary>
/// Remembers, for one registered context type, the endpoints and message types that have blocked a thread until a connection pooler assigned a server
/// connection to their transaction.
/// </summary>
internal sealed class BlockingRequests
{
    private readonly ConcurrentDictionary<string, bool> _names = new(StringComparer.Ordinal);

    public bool ContainsCurrent => RunningRequest.Innermost is { } request && _names.ContainsKey(request.Name);

    public void AddCurrent()
    {
        if (RunningRequest.Innermost is { } request)
            _names.TryAdd(request.Name, true);
    }
}

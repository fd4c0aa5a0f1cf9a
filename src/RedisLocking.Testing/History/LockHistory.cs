namespace RedisLocking.Testing.History;

/// <summary>Records events in the order in which they occur.</summary>
internal sealed class LockHistory(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly List<LockEvent> _events = [];

    public void Add(LockEventKind kind, LockName name, FencingToken? token = null)
    {
        var at = time.GetUtcNow();
        lock (_gate)
            _events.Add(new LockEvent(kind, name, token, at));
    }

    public IReadOnlyList<LockEvent> GetSnapshot()
    {
        lock (_gate)
            return [.. _events];
    }
}

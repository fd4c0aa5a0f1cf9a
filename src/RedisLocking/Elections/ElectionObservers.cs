using RedisLocking.Connections;
using RedisLocking.Scripting;

namespace RedisLocking.Elections;

/// <summary>The observers of a provider. Those of one election share a <see cref="LeaderReader"/>, which runs while there are any.</summary>
internal sealed class ElectionObservers
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LeaderReader> _readers = [];
    private volatile bool _isClosed;

    public bool IsClosed => _isClosed;

    /// <summary>Adds an observer to the reader of its election, and returns that reader. The caller removes the observer from it.</summary>
    /// <exception cref="ObjectDisposedException">The provider is closed.</exception>
    public LeaderReader Add(ElectionObserver observer, ElectionKind kind, LockKeys keys, RedisConnection connection)
    {
        var lockKey = keys.Lock;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(ILockProvider));
            var isFirst = !_readers.TryGetValue(lockKey, out var reader);
            reader ??= _readers[lockKey] = new LeaderReader(kind, keys, connection);
            reader.Add(observer);

            // The reader may outlive the first observer, so it must not keep that caller's span, log scope and leases.
            if (isFirst)
                ThreadPool.UnsafeQueueUserWorkItem(first => _ = RunAsync(lockKey, first), reader, preferLocal: false);
            return reader;
        }
    }

    /// <summary>A lock was taken away. If a leader held it, its observers must read the leader again.</summary>
    public void OnForced(string lockKey)
    {
        lock (_gate)
            _readers.GetValueOrDefault(lockKey)?.Wake();
    }

    /// <summary>The provider is closed, and all observers end.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            foreach (var reader in _readers.Values)
                reader.Close();
        }
    }

    // A reader stays listed until it has unsubscribed. The client could lose a new subscription that overlaps the end of the old one.
    private async Task RunAsync(string lockKey, LeaderReader reader)
    {
        do
            await reader.RunAsync().ConfigureAwait(false);
        while (!TryRemove(lockKey, reader));
    }

    private bool TryRemove(string lockKey, LeaderReader reader)
    {
        lock (_gate)
            return !reader.HasObservers && _readers.Remove(lockKey);
    }
}

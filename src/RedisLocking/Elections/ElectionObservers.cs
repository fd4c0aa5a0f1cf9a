using RedisLocking.Connections;
using RedisLocking.Scripting;

namespace RedisLocking.Elections;

/// <summary>
/// Tracks the callers in a provider that observe changes of an election's leader. All observers of one election share a <see cref="LeaderReader"/>, which
/// runs as long as it has observers.
/// </summary>
internal sealed class ElectionObservers
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LeaderReader> _readers = [with(StringComparer.Ordinal)];
    private volatile bool _isClosed;

    public bool IsClosed => _isClosed;

    /// <summary>Adds an observer to the reader for its election, and returns that reader. The caller must remove the observer from the reader.</summary>
    /// <exception cref="ObjectDisposedException">The provider is disposed.</exception>
    public LeaderReader Add(ElectionObserver observer, ElectionKind kind, LockKeys keys, RedisConnection connection)
    {
        var lockKey = keys.Lock;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(ILockProvider));
            if (_readers.TryGetValue(lockKey, out var existingReader))
            {
                existingReader.Add(observer);
                return existingReader;
            }

            var reader = new LeaderReader(kind, keys, connection);
            _readers[lockKey] = reader;
            reader.Add(observer);

            // The reader can outlive the first observer, so it must not capture that caller's span, log scope and leases.
            ThreadPool.UnsafeQueueUserWorkItem(newReader => _ = RunAsync(lockKey, newReader), reader, preferLocal: false);
            return reader;
        }
    }

    /// <summary>Makes the observers of a force-released lock read the leader again, if the lock is an election.</summary>
    public void OnForcedRelease(string lockKey)
    {
        lock (_gate)
            _readers.GetValueOrDefault(lockKey)?.Wake();
    }

    /// <summary>Fails all observers, because the provider is being disposed.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            foreach (var reader in _readers.Values)
                reader.Close();
        }
    }

    // A reader stays registered until it has unsubscribed, because the client could lose a new subscription that overlaps the removal of the old one.
    private async Task RunAsync(string lockKey, LeaderReader reader)
    {
        do
        {
            await reader.RunAsync().ConfigureAwait(false);
        }
        while (!TryRemove(lockKey, reader));
    }

    private bool TryRemove(string lockKey, LeaderReader reader)
    {
        lock (_gate)
        {
            if (reader.HasObservers)
                return false;
            return _readers.Remove(lockKey);
        }
    }
}

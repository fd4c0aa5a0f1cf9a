namespace RedisLocking.Server.Idempotency;

/// <summary>
/// Stores the idempotency records in this process, for use with in-memory locks. It also stores marks, which are flags that indicate that a request has
/// finished or was withdrawn.
/// </summary>
internal sealed class InMemoryIdempotencyRecords(TimeProvider time) : IIdempotencyRecords
{
    private const int MinCleanupThreshold = 1_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (byte[] Value, DateTimeOffset ExpiresAt)> _records = new(StringComparer.Ordinal);
    private int _cleanupThreshold = MinCleanupThreshold;

    public Task<byte[]?> BeginAsync(RecordEntry entry, TimeSpan ttl, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var now = time.GetUtcNow();
            if (_records.TryGetValue(entry.Key, out var existing) && existing.ExpiresAt > now)
                return Task.FromResult<byte[]?>(existing.Value);
            _records[entry.Key] = (entry.StartValue, now + ttl);
            RemoveExpired_NeedsGate(now);
            return Task.FromResult<byte[]?>(null);
        }
    }

    public Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var exists = _records.TryGetValue(key, out var existing) && existing.ExpiresAt > time.GetUtcNow();
            return Task.FromResult(exists ? existing.Value : null);
        }
    }

    public Task FinishAsync(RecordEntry entry, byte[] outcome, TimeSpan ttl)
    {
        lock (_gate)
        {
            entry.Outcome = outcome;
            if (!BelongsToAnotherRequest_NeedsGate(entry))
                _records[entry.Key] = (outcome, time.GetUtcNow() + ttl);
        }

        return Task.CompletedTask;
    }

    public Task RemoveAsync(RecordEntry entry)
    {
        lock (_gate)
        {
            if (!BelongsToAnotherRequest_NeedsGate(entry))
                _records.Remove(entry.Key);
        }

        return Task.CompletedTask;
    }

    // Writes to this store can't fail or be delayed, so the outcome has been written if entry.Outcome is set.
    public Task RemoveIfUnfinishedAsync(RecordEntry entry) => entry.Outcome is null ? RemoveAsync(entry) : Task.CompletedTask;

    public Task ShortenAsync(StoredOutcome outcome, TimeSpan ttl, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var expiresAt = time.GetUtcNow() + ttl;
            var hasOutcome = _records.TryGetValue(outcome.Key, out var existing) && existing.Value.AsSpan().StartsWith(outcome.Prefix);
            if (hasOutcome && existing.ExpiresAt > expiresAt)
                _records[outcome.Key] = (existing.Value, expiresAt);
        }

        return Task.CompletedTask;
    }

    public Task MarkAsync(string key, TimeSpan ttl, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var now = time.GetUtcNow();
            var markKey = GetMarkKey(key);
            var expiresAt = now + ttl;
            if (!_records.TryGetValue(markKey, out var existing) || existing.ExpiresAt < expiresAt)
                _records[markKey] = ([], expiresAt);
            RemoveExpired_NeedsGate(now);
        }

        return Task.CompletedTask;
    }

    public async Task<bool> IsMarkedAsync(string key, CancellationToken cancellationToken)
    {
        var mark = await FindAsync(GetMarkKey(key), cancellationToken);
        return mark is not null;
    }

    private static string GetMarkKey(string key) => "mark:" + key;

    private bool BelongsToAnotherRequest_NeedsGate(RecordEntry entry)
    {
        if (!_records.TryGetValue(entry.Key, out var existing) || existing.ExpiresAt <= time.GetUtcNow())
            return false;

        // The store retains the arrays that it was given, so reference equality shows whether this request wrote the value.
        return !ReferenceEquals(existing.Value, entry.StartValue) && !ReferenceEquals(existing.Value, entry.Outcome);
    }

    /// <summary>Removes expired records whenever the count has doubled since the last cleanup.</summary>
    private void RemoveExpired_NeedsGate(DateTimeOffset now)
    {
        if (_records.Count < _cleanupThreshold)
            return;
        foreach (var (key, _) in _records.Where(record => record.Value.ExpiresAt <= now).ToList())
            _records.Remove(key);
        _cleanupThreshold = Math.Max(MinCleanupThreshold, 2 * _records.Count);
    }
}

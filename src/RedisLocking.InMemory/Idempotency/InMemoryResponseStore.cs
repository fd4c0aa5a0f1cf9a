namespace RedisLocking.Idempotency;

/// <summary>Stores the responses of idempotent requests in memory.</summary>
internal sealed class InMemoryResponseStore(TimeProvider time) : IAnswerStore
{
    private const int MinCleanupThreshold = 1_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<LockName, (AnswerRecord Record, DateTimeOffset ExpiresAt)> _records = [];
    private int _cleanupThreshold = MinCleanupThreshold;

    public ValueTask<AnswerRecord> BeginAsync(
        LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        lock (_gate)
        {
            var existing = Find_NeedsGate(name);
            if (existing is not null)
            {
                // Only a retry of a request that hasn't stored a response can replace the record, and only if no newer attempt has started.
                var isRetryOfUnfinishedRequest = existing.Answer is null && existing.IsOf(request);
                if (!isRetryOfUnfinishedRequest || existing.Token > token)
                    return new(existing);
            }

            var record = new AnswerRecord(token, request, Answer: null);
            Write_NeedsGate(name, record, keepFor);
            return new(record with { IsNew = existing is null });
        }
    }

    public ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        lock (_gate)
            return new(Find_NeedsGate(name));
    }

    public ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(answer);
        lock (_gate)
        {
            if (Find_NeedsGate(answer.Name) is { } record && record.Token > answer.Token)
                return new(false);
            Write_NeedsGate(answer.Name, new AnswerRecord(answer.Token, answer.Request, answer.Answer), answer.KeepFor);
            return new(true);
        }
    }

    private AnswerRecord? Find_NeedsGate(LockName name) =>
        _records.TryGetValue(name, out var found) && found.ExpiresAt > time.GetUtcNow() ? found.Record : null;

    private void Write_NeedsGate(LockName name, AnswerRecord record, TimeSpan keepFor)
    {
        var now = time.GetUtcNow();
        _records[name] = (record, now + keepFor);
        if (_records.Count >= _cleanupThreshold)
            RemoveExpired_NeedsGate(now);
    }

    private void RemoveExpired_NeedsGate(DateTimeOffset now)
    {
        var expiredRecords = _records.Where(pair => pair.Value.ExpiresAt <= now).ToList();
        foreach (var expired in expiredRecords)
            _records.Remove(expired.Key);

        // Clean up again when the number of records has doubled, so that the average cost of a write is constant.
        _cleanupThreshold = Math.Max(MinCleanupThreshold, 2 * _records.Count);
    }
}

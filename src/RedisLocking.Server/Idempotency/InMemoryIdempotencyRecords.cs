namespace RedisLocking.Server.Idempotency;

/// <summary>Stores the idempotency records in this process, for use with in-memory locks.</summary>
internal sealed class InMemoryIdempotencyRecords(TimeProvider time) : IIdempotencyRecords
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (byte[] Noted, DateTimeOffset Ends)> _records = new(StringComparer.Ordinal);
    private int _tidyAt = 1_000;

    public Task<byte[]?> BeginAsync(RequestNote note, TimeSpan lasts, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var now = time.GetUtcNow();
            if (_records.TryGetValue(note.Key, out var there) && there.Ends > now)
                return Task.FromResult<byte[]?>(there.Noted);
            _records[note.Key] = (note.Begun, now + lasts);
            Tidy(now);
            return Task.FromResult<byte[]?>(null);
        }
    }

    public Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken)
    {
        lock (_gate)
            return Task.FromResult(_records.TryGetValue(key, out var there) && there.Ends > time.GetUtcNow() ? there.Noted : null);
    }

    public Task FinishAsync(RequestNote note, byte[] outcome, TimeSpan lasts)
    {
        lock (_gate)
        {
            note.Outcome = outcome;
            if (!IsOfAnother_NeedsGate(note))
                _records[note.Key] = (outcome, time.GetUtcNow() + lasts);
        }

        return Task.CompletedTask;
    }

    public Task ForgetAsync(RequestNote note)
    {
        lock (_gate)
        {
            if (!IsOfAnother_NeedsGate(note))
                _records.Remove(note.Key);
        }

        return Task.CompletedTask;
    }

    // This store never fails, so an outcome that was sent has always been written.
    public Task CloseAsync(RequestNote note) => note.Outcome is null ? ForgetAsync(note) : Task.CompletedTask;

    public Task ShortenAsync(StoredOutcome outcome, TimeSpan lasts, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var ends = time.GetUtcNow() + lasts;
            if (_records.TryGetValue(outcome.Key, out var there) && there.Noted.AsSpan().StartsWith(outcome.Beginning) && there.Ends > ends)
                _records[outcome.Key] = (there.Noted, ends);
        }

        return Task.CompletedTask;
    }

    public Task MarkAsync(string key, TimeSpan lasts, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var now = time.GetUtcNow();
            if (_records.GetValueOrDefault(MarkOf(key)).Ends < now + lasts)
                _records[MarkOf(key)] = ([], now + lasts);
            Tidy(now);
        }

        return Task.CompletedTask;
    }

    public async Task<bool> IsMarkedAsync(string key, CancellationToken cancellationToken) => await FindAsync(MarkOf(key), cancellationToken) is not null;

    private static string MarkOf(string key) => "mark:" + key;

    private bool IsOfAnother_NeedsGate(RequestNote note) =>
        _records.TryGetValue(note.Key, out var there)
            && there.Ends > time.GetUtcNow()
            && there.Noted != note.Begun
            && there.Noted != note.Outcome;

    /// <summary>Removes expired records whenever the count has doubled since the last cleanup.</summary>
    private void Tidy(DateTimeOffset now)
    {
        if (_records.Count < _tidyAt)
            return;
        foreach (var (key, _) in _records.Where(record => record.Value.Ends <= now).ToList())
            _records.Remove(key);
        _tidyAt = Math.Max(1_000, 2 * _records.Count);
    }
}

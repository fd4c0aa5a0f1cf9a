using RedisLocking.Server.Idempotency;

namespace RedisLocking.Server.Tests.Idempotency;

/// <summary>Wraps the idempotency records to simulate a store outage at a chosen step.</summary>
internal sealed class InterruptedRecords(IIdempotencyRecords inner) : IIdempotencyRecords
{
    private int _beginCount;

    public int BeginCount => Volatile.Read(ref _beginCount);

    /// <summary>Gets or sets a callback that runs instead of recording an outcome. Its argument performs the write.</summary>
    public Func<Func<Task>, Task>? OnFinish { get; set; }

    /// <summary>Gets or sets a callback that runs at the start of <see cref="MarkAsync"/>.</summary>
    public Func<Task>? BeforeMark { get; set; }

    public bool IsUnavailable { get; set; }

    private IIdempotencyRecords InnerOrThrow => IsUnavailable ? throw new TimeoutException() : inner;

    public async Task<byte[]?> BeginAsync(RecordEntry entry, TimeSpan ttl, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _beginCount);
        return await InnerOrThrow.BeginAsync(entry, ttl, cancellationToken);
    }

    public async Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken) => await InnerOrThrow.FindAsync(key, cancellationToken);

    public async Task FinishAsync(RecordEntry entry, byte[] outcome, TimeSpan ttl)
    {
        entry.Outcome = outcome;
        if (OnFinish is { } onFinish)
            await onFinish(() => InnerOrThrow.FinishAsync(entry, outcome, ttl));
        else
            await InnerOrThrow.FinishAsync(entry, outcome, ttl);

        // The callback might have started an outage, which must fail this call.
        if (IsUnavailable)
            throw new TimeoutException();
    }

    public async Task RemoveAsync(RecordEntry entry) => await InnerOrThrow.RemoveAsync(entry);

    public async Task RemoveIfUnfinishedAsync(RecordEntry entry) => await InnerOrThrow.RemoveIfUnfinishedAsync(entry);

    public async Task ShortenAsync(StoredOutcome outcome, TimeSpan ttl, CancellationToken cancellationToken) =>
        await InnerOrThrow.ShortenAsync(outcome, ttl, cancellationToken);

    public async Task MarkAsync(string key, TimeSpan ttl, CancellationToken cancellationToken)
    {
        if (BeforeMark is not null)
            await BeforeMark();
        await InnerOrThrow.MarkAsync(key, ttl, cancellationToken);
    }

    public async Task<bool> IsMarkedAsync(string key, CancellationToken cancellationToken) => await InnerOrThrow.IsMarkedAsync(key, cancellationToken);
}

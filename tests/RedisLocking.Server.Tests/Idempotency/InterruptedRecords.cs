using RedisLocking.Server.Idempotency;

namespace RedisLocking.Server.Tests.Idempotency;

/// <summary>Wraps the idempotency records to simulate a store outage at a chosen step.</summary>
internal sealed class InterruptedRecords(IIdempotencyRecords inner) : IIdempotencyRecords
{
    private int _beginCount;

    public int BeginCount => Volatile.Read(ref _beginCount);

    /// <summary>Gets or sets a callback that runs instead of recording an outcome. Its argument performs the write.</summary>
    public Func<Func<Task>, Task>? OnFinish { get; set; }

    /// <summary>Gets or sets a callback that runs before a mark is written.</summary>
    public Func<Task>? BeforeMark { get; set; }

    public bool IsAway { get; set; }

    private IIdempotencyRecords Store => IsAway ? throw new TimeoutException() : inner;

    public async Task<byte[]?> BeginAsync(RequestNote note, TimeSpan lasts, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _beginCount);
        return await Store.BeginAsync(note, lasts, cancellationToken);
    }

    public async Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken) => await Store.FindAsync(key, cancellationToken);

    public async Task FinishAsync(RequestNote note, byte[] outcome, TimeSpan lasts)
    {
        note.Outcome = outcome;
        await (OnFinish ?? (write => write()))(() => Store.FinishAsync(note, outcome, lasts));
        _ = Store;
    }

    public async Task ForgetAsync(RequestNote note) => await Store.ForgetAsync(note);

    public async Task CloseAsync(RequestNote note) => await Store.CloseAsync(note);

    public async Task ShortenAsync(StoredOutcome outcome, TimeSpan lasts, CancellationToken cancellationToken) =>
        await Store.ShortenAsync(outcome, lasts, cancellationToken);

    public async Task MarkAsync(string key, TimeSpan lasts, CancellationToken cancellationToken)
    {
        if (BeforeMark is not null)
            await BeforeMark();
        await Store.MarkAsync(key, lasts, cancellationToken);
    }

    public async Task<bool> IsMarkedAsync(string key, CancellationToken cancellationToken) => await Store.IsMarkedAsync(key, cancellationToken);
}

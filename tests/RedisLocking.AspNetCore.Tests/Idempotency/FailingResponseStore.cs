namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>An idempotency store that records the start of a request, but then fails or rejects the response as superseded.</summary>
internal sealed class FailingResponseStore(IAnswerStore inner, bool isOutage) : IAnswerStore
{
    public ValueTask<AnswerRecord> BeginAsync(
        LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default) =>
        inner.BeginAsync(name, token, request, keepFor, cancellationToken);

    public ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default) => inner.FindAsync(name, cancellationToken);

    public ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default) =>
        isOutage ? throw new LockUnavailableException(answer.Name, "The store is down.") : new(false);
}

using System.Collections.Concurrent;
using RedisLocking.Core.Locks.Idempotency;
using RedisLocking.Testing.Leases;

namespace RedisLocking.Testing.Idempotency;

/// <summary>
/// Wraps the response store of the in-memory provider, and applies the outages and delays that the test configures for the lock of a
/// request.
/// </summary>
internal sealed class TestResponseStore(TestStore store) : IAnswerStore, ITestResponseStore
{
    // The database ignores the test's clock, so a key gets other rows when its marks have expired by that clock.
    private readonly ConcurrentDictionary<LockName, (Guid Id, DateTimeOffset LastUsedAt)> _marks = new();

    private IAnswerStore Inner => store.Inner.Answers;

    public string GetMarkSuffix(LockName key, TimeSpan keepFor)
    {
        var now = store.Time.GetUtcNow();
        var id = _marks.TryGetValue(key, out var mark) && now - mark.LastUsedAt < keepFor ? mark.Id : Guid.NewGuid();
        _marks[key] = (id, now);
        return $":test-{id:N}";
    }

    public async ValueTask<AnswerRecord> BeginAsync(
        LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        await store.SimulateCallAndRecordOutageAsync([name], token, cancellationToken).ConfigureAwait(false);
        return await Inner.BeginAsync(name, token, request, keepFor, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        await store.SimulateCallAndRecordOutageAsync([name], fencingToken: null, cancellationToken).ConfigureAwait(false);
        return await Inner.FindAsync(name, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(answer);
        await store.SimulateCallAndRecordOutageAsync([answer.Name], answer.Token, cancellationToken).ConfigureAwait(false);
        return await Inner.KeepAsync(answer, cancellationToken).ConfigureAwait(false);
    }
}

using RedisLocking.Core.Locks;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Writes the responses of one request to the idempotency store, and retries during an outage for as long as the request has its key. The request
/// waits for <c>MaxOutage</c>. The attempts can then continue in the background, until twice that time has elapsed.
/// </summary>
/// <param name="store">The idempotency store.</param>
/// <param name="retry">The retry policy, or null to make a single attempt.</param>
/// <param name="keyLost">Canceled when the request has lost its idempotency key.</param>
internal sealed class ResponseWriter(IAnswerStore store, OutageRetry? retry, CancellationToken keyLost)
{
    private volatile AnswerToKeep? _latestRecord;
    private long _startedAt;

    /// <summary>Writes a record. Returns false if a newer request with the same key has started.</summary>
    public ValueTask<bool> WriteAsync(AnswerToKeep record)
    {
        if (retry is null)
            return store.KeepAsync(record, CancellationToken.None);

        _latestRecord = record;
        _startedAt = retry.GetTimestamp();
        return new ValueTask<bool>(retry.RunAsync(() => store.KeepAsync(record, CancellationToken.None).AsTask(), _startedAt, keyLost));
    }

    /// <summary>Continues the attempts after <see cref="WriteAsync"/> has failed. If the failure can't be retried, the task has that exception.</summary>
    public Task<bool> ContinueAsync(LockUnavailableException failure)
    {
        var longerRetry = retry?.WithDoubledTimeout();
        if (longerRetry is null || !longerRetry.CanRetry(failure, _startedAt, keyLost))
            return Task.FromException<bool>(failure);

        return longerRetry.RunAsync(WriteLatestRecordAsync, _startedAt, keyLost);
    }

    // The request can withdraw its response at any time by writing another record, which must then be the last one that the store receives.
    private async Task<bool> WriteLatestRecordAsync()
    {
        while (true)
        {
            var record = _latestRecord!;
            var isStored = await store.KeepAsync(record, CancellationToken.None).ConfigureAwait(false);
            if (ReferenceEquals(record, _latestRecord))
                return isStored;
        }
    }
}

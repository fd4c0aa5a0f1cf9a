using RedisLocking.Core.Locks.Idempotency;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Uses the two records of a request to decide whether the request runs.</summary>
/// <remarks>
/// Older versions use only the shared record, and compare requests byte for byte. The response is stored there so that old and new processes can
/// replay each other's responses. The endpoint-scoped record is used to compare the logical content while there's no response yet. It contains the
/// response only if another endpoint with the same HTTP method and route responded to the same key first. Both records are read concurrently, so the
/// second one adds no round trip.
/// </remarks>
internal sealed class RequestRecords(IAnswerStore responseStore, IdempotentRequest request, TimeSpan keepFor)
{
    /// <summary>Attempts to acquire the key's lock. Pass the records in the result to the next call.</summary>
    public async ValueTask<KeyAttempt> TryAcquireAsync(IDistributedLock mutex, TimeSpan wait, CancellationToken cancellationToken)
    {
        if (responseStore is not ILockingResponseStore combinedStore)
        {
            var lease = await mutex.TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false);
            return new KeyAttempt(lease, Records: null);
        }

        var shared = CreateRecordToBegin(request.Shared);
        var scoped = CreateRecordToBegin(request.Scoped);
        return await combinedStore.TryAcquireAsync(mutex, [shared, scoped], wait, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns the verdict for a request that didn't acquire the lock. Such a request never runs.</summary>
    /// <exception cref="InvalidDataException">A stored response can't be read.</exception>
    public async Task<Verdict> FindAsync(AnswerRecord?[]? records, CancellationToken cancellationToken)
    {
        if (records is null)
        {
            var findShared = FindAsync(request.Shared, cancellationToken);
            var findScoped = FindAsync(request.Scoped, cancellationToken);
            records = await Task.WhenAll(findShared, findScoped).ConfigureAwait(false);
        }

        return Evaluate(records[0], records[1]) switch
        {
            null or Verdict.Replay { Response.IsOutcomeUnknown: true } => new Verdict.Busy(),
            var verdict => verdict,
        };
    }

    /// <summary>Returns the verdict for a request that holds the lock. If the request can run, no previous request can store a response anymore.</summary>
    /// <exception cref="InvalidDataException">A stored response can't be read.</exception>
    public async Task<Verdict> BeginAsync(FencingToken token, AnswerRecord?[]? records, CancellationToken cancellationToken)
    {
        if (records is null)
        {
            var beginShared = BeginAsync(request.Shared, request.Shared.Content);
            var beginScoped = BeginAsync(request.Scoped, request.Scoped.Content);
            records = await Task.WhenAll(beginShared, beginScoped).ConfigureAwait(false);
        }

        var shared = records[0]!;
        var scopedRecord = records[1]!;
        var verdict = Evaluate(shared, scopedRecord);
        if (verdict is null && shared.Answer is null && !shared.IsOf(request.Shared.Content))
        {
            // A request with different bytes completed without a response, or is paused. The store accepts the new fencing token only together with
            // that request's digest.
            shared = await BeginAsync(request.Shared, shared.Request).ConfigureAwait(false);
            verdict = Evaluate(shared, scopedRecord);
        }

        if (verdict is not null)
            return verdict;

        // If the shared record already has a response, it belongs to another endpoint.
        var usesSharedRecord = shared.Answer is null;
        var record = usesSharedRecord ? shared : scopedRecord;
        var address = usesSharedRecord ? request.Shared : request.Scoped;
        var isNewestRequest = record.Token == token && scopedRecord.Token <= token;
        return isNewestRequest ? new Verdict.Run(address) : new Verdict.Busy();

        async Task<AnswerRecord> BeginAsync(RecordAddress recordAddress, ReadOnlyMemory<byte> content) =>
            await responseStore.BeginAsync(recordAddress.Name, token, content, keepFor, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns the verdict, or null if this endpoint has no stored response and the key wasn't used for a different request.</summary>
    private Verdict? Evaluate(AnswerRecord? shared, AnswerRecord? scopedRecord)
    {
        var isSameContent = scopedRecord?.IsOf(request.Scoped.Content) ?? true;
        if (request.Scoped.ReadResponse(scopedRecord) is { } scopedResponse)
            return isSameContent ? new Verdict.Replay(scopedResponse) : new Verdict.Reused();

        var isSameBytes = shared?.IsOf(request.Shared.Content) ?? false;
        if (request.Shared.ReadResponse(shared) is { } response && !IsFromTwin(response))
        {
            var isSameRequest = isSameBytes || response.Origin?.Content == request.Origin.Content;
            return isSameRequest ? new Verdict.Replay(response) : new Verdict.Reused();
        }

        // Each replay renews the endpoint-scoped record, so it can outlive the response. It must not then reject the next use of the key.
        var isKeyAvailable = isSameContent || (isSameBytes && shared!.Answer is null);
        return isKeyAvailable ? null : new Verdict.Reused();
    }

    private bool IsFromTwin(StoredResponse response) => response.Origin is not null && request.Identity.IsTwin(response.Origin);

    private RecordToBegin CreateRecordToBegin(RecordAddress recordAddress) => new(recordAddress.Name, recordAddress.Content, keepFor);

    private async Task<AnswerRecord?> FindAsync(RecordAddress recordAddress, CancellationToken cancellationToken) =>
        await responseStore.FindAsync(recordAddress.Name, cancellationToken).ConfigureAwait(false);
}

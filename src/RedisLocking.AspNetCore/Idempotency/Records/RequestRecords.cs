using RedisLocking.Core.Locks.Idempotency;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Uses the two records of a request to decide whether the request runs.</summary>
/// <remarks>
/// Older versions use only the shared record, and compare requests byte for byte. The response is stored there so that old and new processes can
/// replay each other's responses. The endpoint-scoped record is used to compare the logical content while there's no response yet. It contains the
/// response only if a twin endpoint responded to the same key first. Both records are read concurrently, so the second one adds no round trip.
/// </remarks>
internal sealed class RequestRecords(IAnswerStore answers, IdempotentRequest request, TimeSpan keepFor)
{
    /// <summary>Attempts to acquire the key's lock. Pass the records in the result to the next call.</summary>
    public async ValueTask<KeyAttempt> TryAcquireAsync(IDistributedLock mutex, TimeSpan wait, CancellationToken cancellationToken) =>
        answers is ILockingResponseStore beside
            ? await beside.TryAcquireAsync(mutex, [ToBegin(request.Shared), ToBegin(request.Own)], wait, cancellationToken).ConfigureAwait(false)
            : new KeyAttempt(await mutex.TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false), Records: null);

    /// <summary>Returns the verdict for a request that didn't acquire the lock. Such a request never runs.</summary>
    /// <exception cref="InvalidDataException">A stored response can't be read.</exception>
    public async Task<Verdict> FindAsync(AnswerRecord?[]? records, CancellationToken cancellationToken)
    {
        records ??= await Task.WhenAll(FindAsync(request.Shared, cancellationToken), FindAsync(request.Own, cancellationToken)).ConfigureAwait(false);
        return Judge(records[0], records[1]) switch
        {
            null or Verdict.Replay { Answer.IsOutcomeUnknown: true } => new Verdict.Busy(),
            var verdict => verdict,
        };
    }

    /// <summary>Returns the verdict for a request that holds the lock. If the request can run, no previous request can store a response anymore.</summary>
    /// <exception cref="InvalidDataException">A stored response can't be read.</exception>
    public async Task<Verdict> BeginAsync(FencingToken token, AnswerRecord?[]? records, CancellationToken cancellationToken)
    {
        records ??= await Task.WhenAll(BeginAsync(request.Shared, request.Shared.Content), BeginAsync(request.Own, request.Own.Content)).ConfigureAwait(false);
        var (shared, own) = (records[0]!, records[1]!);
        var verdict = Judge(shared, own);
        if (verdict is null && shared.Answer is null && !shared.IsOf(request.Shared.Content))
        {
            // A request with different bytes completed without a response, or is paused. The store accepts the new fencing token only together with
            // that request's digest.
            shared = await BeginAsync(request.Shared, shared.Request).ConfigureAwait(false);
            verdict = Judge(shared, own);
        }

        var (record, address) = shared.Answer is null ? (shared, request.Shared) : (own, request.Own);
        var isNewestRequest = record.Token == token && own.Token <= token;
        return verdict ?? (isNewestRequest ? new Verdict.Run(address) : new Verdict.Busy());

        async Task<AnswerRecord> BeginAsync(RecordAddress at, ReadOnlyMemory<byte> content) =>
            await answers.BeginAsync(at.Name, token, content, keepFor, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns the verdict, or null if this endpoint has no stored response and the key wasn't used for a different request.</summary>
    private Verdict? Judge(AnswerRecord? shared, AnswerRecord? own)
    {
        var isSameContent = own?.IsOf(request.Own.Content) ?? true;
        if (request.Own.ReadAnswer(own) is { } ownAnswer)
            return isSameContent ? new Verdict.Replay(ownAnswer) : new Verdict.Reused();

        var isSameBytes = shared?.IsOf(request.Shared.Content) ?? false;
        if (request.Shared.ReadAnswer(shared) is { } answer && (answer.Origin is null || !request.Identity.IsTwin(answer.Origin)))
            return isSameBytes || answer.Origin?.Content == request.Origin.Content ? new Verdict.Replay(answer) : new Verdict.Reused();

        // Each replay renews the endpoint-scoped record, so it can outlive the response. It must not then reject the next use of the key.
        return isSameContent || (isSameBytes && shared!.Answer is null) ? null : new Verdict.Reused();
    }

    private RecordToBegin ToBegin(RecordAddress at) => new(at.Name, at.Content, keepFor);

    private async Task<AnswerRecord?> FindAsync(RecordAddress at, CancellationToken cancellationToken) =>
        await answers.FindAsync(at.Name, cancellationToken).ConfigureAwait(false);
}

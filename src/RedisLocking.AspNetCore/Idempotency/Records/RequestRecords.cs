using RedisLocking.Core.Locks.Idempotency;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Decides by the two records of a request whether it runs.</summary>
/// <remarks>
/// Processes of the second release know only the shared record, and compare requests byte for byte. The answer is stored there, so
/// that old and new processes replay each other's answers. The own record compares the content while there is no answer yet. It has
/// the answer only if a twin has answered the same key first. Both are read at once, so the second costs no round trip.
/// </remarks>
internal sealed class RequestRecords(IAnswerStore answers, IdempotentRequest request, TimeSpan keepFor)
{
    /// <summary>Requests the lock of the key. Pass the records of the result to the next call.</summary>
    public async ValueTask<KeyAttempt> TryAcquireAsync(IDistributedLock mutex, TimeSpan wait, CancellationToken cancellationToken) =>
        answers is ILockingResponseStore beside
            ? await beside.TryAcquireAsync(mutex, [ToBegin(request.Shared), ToBegin(request.Own)], wait, cancellationToken).ConfigureAwait(false)
            : new KeyAttempt(await mutex.TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false), Records: null);

    /// <summary>For a request that did not get the lock. It never runs.</summary>
    /// <exception cref="InvalidDataException">An answer cannot be read.</exception>
    public async Task<Verdict> FindAsync(AnswerRecord?[]? records, CancellationToken cancellationToken)
    {
        records ??= await Task.WhenAll(FindAsync(request.Shared, cancellationToken), FindAsync(request.Own, cancellationToken)).ConfigureAwait(false);
        return Judge(records[0], records[1]) switch
        {
            null or Verdict.Replay { Answer.IsOutcomeUnknown: true } => new Verdict.Busy(),
            var verdict => verdict,
        };
    }

    /// <summary>For a request that holds the lock. If it may run, no earlier request can store an answer any more.</summary>
    /// <exception cref="InvalidDataException">An answer cannot be read.</exception>
    public async Task<Verdict> BeginAsync(FencingToken token, AnswerRecord?[]? records, CancellationToken cancellationToken)
    {
        records ??= await Task.WhenAll(BeginAsync(request.Shared, request.Shared.Content), BeginAsync(request.Own, request.Own.Content)).ConfigureAwait(false);
        var (shared, own) = (records[0]!, records[1]!);
        var verdict = Judge(shared, own);
        if (verdict is null && shared.Answer is null && !shared.IsOf(request.Shared.Content))
        {
            // A request with other bytes has ended without an answer, or is paused. The store takes our token only with its digest.
            shared = await BeginAsync(request.Shared, shared.Request).ConfigureAwait(false);
            verdict = Judge(shared, own);
        }

        var (record, address) = shared.Answer is null ? (shared, request.Shared) : (own, request.Own);
        return verdict ?? (record.Token == token && own.Token <= token ? new Verdict.Run(address) : new Verdict.Busy());

        async Task<AnswerRecord> BeginAsync(RecordAddress at, ReadOnlyMemory<byte> content) =>
            await answers.BeginAsync(at.Name, token, content, keepFor, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns null if this endpoint has no answer, and knows of no other request with the key.</summary>
    private Verdict? Judge(AnswerRecord? shared, AnswerRecord? own)
    {
        var isSameContent = own?.IsOf(request.Own.Content) ?? true;
        if (request.Own.ReadAnswer(own) is { } ownAnswer)
            return isSameContent ? new Verdict.Replay(ownAnswer) : new Verdict.Reused();

        var isSameBytes = shared?.IsOf(request.Shared.Content) ?? false;
        if (request.Shared.ReadAnswer(shared) is { } answer && (answer.Origin is null || !request.Identity.IsTwin(answer.Origin)))
            return isSameBytes || answer.Origin?.Content == request.Origin.Content ? new Verdict.Replay(answer) : new Verdict.Reused();

        // Each replay renews the own record. So it can outlive the answer, and must not refuse the next use of the key.
        return isSameContent || (isSameBytes && shared!.Answer is null) ? null : new Verdict.Reused();
    }

    private RecordToBegin ToBegin(RecordAddress at) => new(at.Name, at.Content, keepFor);

    private async Task<AnswerRecord?> FindAsync(RecordAddress at, CancellationToken cancellationToken) =>
        await answers.FindAsync(at.Name, cancellationToken).ConfigureAwait(false);
}

using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>The answer of a running request. The middleware stores it. The endpoint can store it before, together with its data.</summary>
internal sealed class PendingAnswer(IAnswerStore answers, IdempotencyPolicy policy, IdempotentRequest request, RecordAddress record, ILockLease lease)
{
    private KeptAnswer? _inTransaction;

    public IdempotencyPolicy Policy => policy;

    public string Caller => request.Caller;

    /// <summary>The lease of the request's key.</summary>
    public ILockLease Lease => lease;

    /// <inheritdoc cref="Idempotency.OpenRelease"/>
    public OpenRelease? OpenRelease { get; set; }

    public AnswerState State { get; private set; }

    /// <summary>The failure behind <see cref="DiscardReason.Outage"/>, for the log.</summary>
    public LockUnavailableException? Outage { get; private set; }

    /// <summary>What a fenced transaction holds until it has the answer. If it is committed too early, no repeated request runs.</summary>
    public AnswerToKeep OutcomeUnknown => ToKeep(KeptAnswer.OutcomeUnknown);

    /// <summary>Returns null if the request has no key, or shows an error page.</summary>
    public static PendingAnswer? Of(HttpContext context) => IdempotentEndpoint.IsErrorPage(context) ? null : context.Features.Get<IdempotencyFeature>()?.Answer;

    /// <summary>Call it directly before the handler. Returns false if the handler must not run.</summary>
    public async ValueTask<bool> BeginHandlerAsync()
    {
        if (policy.AtMostOnce && State.Stage is AnswerStage.BeforeHandler)
            await RecordStartAsync().ConfigureAwait(false);

        State = State.BeginHandler();
        return !State.IsHeldBack;
    }

    /// <summary>Call it before a fenced transaction. Returns false if the transaction must not begin.</summary>
    /// <remarks>"At most once" writes on another connection. Inside the transaction, that would wait for itself in a database with one writer.</remarks>
    public ValueTask<bool> BeginTransactionAsync() => policy.AtMostOnce ? BeginHandlerAsync() : new(!State.IsHeldBack);

    /// <param name="outage">Null if a later request has begun, or a lock was lost.</param>
    public void HoldBack(LockUnavailableException? outage) =>
        (State, Outage) = (State.HoldBack(outage is null ? DiscardReason.Outdated : DiscardReason.Outage), outage);

    /// <summary>Lets a repeated request run again, unless the policy forbids that.</summary>
    public void Discard() => State = State.Discard();

    /// <summary>Returns false if a later request with the key has begun, whose answer counts.</summary>
    public ValueTask<bool> KeepAsync(KeptAnswer answer) =>
        _inTransaction is { } written && written.Write().SequenceEqual(answer.Write()) ? new(true) : answers.KeepAsync(ToKeep(answer), CancellationToken.None);

    /// <summary>Returns what the fenced transaction writes before its commit, or null if the answer is not kept.</summary>
    public AnswerToKeep? ForTransaction(KeptAnswer answer)
    {
        if (!AnswerRules.ShouldStoreInTransaction(State, policy, answer))
            return null;

        _inTransaction = answer.Body?.Length > policy.MaxAnswerBytes ? new KeptAnswer(answer.Status, [], Body: null) : answer;
        State = State.WriteInTransaction(hasBody: _inTransaction.Body is not null);
        return ToKeep(_inTransaction);
    }

    public void OnCommitted() => State = State.Commit();

    /// <summary>Stores an answer through the endpoint, and returns it as a result that is still to be sent.</summary>
    public async Task<IResult> KeepWithDataAsync(HttpContext context, IResult result, Func<AnswerToKeep, Task> keep)
    {
        // The limit is checked below, so that nothing of a larger answer is sent.
        var captured = CapturedResponse.Begin(context, int.MaxValue);
        KeptAnswer answer;
        try
        {
            await result.ExecuteAsync(context).ConfigureAwait(false);
            answer = await captured.EndAsync().ConfigureAwait(false);
            captured.Undo();
        }
        finally
        {
            captured.Leave();
        }

        if (answer.Body is not { } body || body.Length > policy.MaxAnswerBytes)
            throw new InvalidOperationException($"The answer cannot be stored with the data: it is a stream, or larger than {nameof(IdempotencyPolicy.MaxAnswerBytes)} ({policy.MaxAnswerBytes} bytes).");

        if (policy.AtMostOnce || policy.Keeps(answer.Status))
        {
            context.RequestAborted.ThrowIfCancellationRequested(); // Many results return when they are cancelled, and the answer is cut off.
            await keep(ToKeep(answer)).ConfigureAwait(false);
            State = State.KeepByEndpoint();
        }

        return new CapturedResult(answer, body);
    }

    private async Task RecordStartAsync()
    {
        try
        {
            var isRecorded = await KeepAsync(KeptAnswer.OutcomeUnknown).ConfigureAwait(false);
            if (!isRecorded)
                HoldBack(outage: null);
        }
        catch (LockUnavailableException outage)
        {
            HoldBack(outage);
        }
    }

    private AnswerToKeep ToKeep(KeptAnswer answer) =>
        record.ToKeep(answer.Without(policy.ExcludedHeadersFor(request.IsOfOneBrowser)) with { Origin = request.Origin }, lease.FencingToken, policy.KeepFor);

    private sealed class CapturedResult(KeptAnswer answer, ReadOnlyMemory<byte> body) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            answer.WriteHead(httpContext.Response);
            return httpContext.Response.Body.WriteAsync(body, CancellationToken.None).AsTask();
        }
    }
}

using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Represents the response of a running request. The middleware stores it, and the endpoint can store it earlier together with its data.</summary>
internal sealed class PendingAnswer(IAnswerStore answers, IdempotencyPolicy policy, IdempotentRequest request, RecordAddress record, ILockLease lease)
{
    private KeptAnswer? _inTransaction;

    public IdempotencyPolicy Policy => policy;

    public string Caller => request.Caller;

    /// <summary>Gets the lease on the request's idempotency key.</summary>
    public ILockLease Lease => lease;

    /// <inheritdoc cref="Idempotency.OpenRelease"/>
    public OpenRelease? OpenRelease { get; set; }

    public AnswerState State { get; private set; }

    /// <summary>Gets the exception that caused <see cref="DiscardReason.Outage"/>, for logging.</summary>
    public LockUnavailableException? Outage { get; private set; }

    /// <summary>
    /// Gets the placeholder that a fenced transaction contains until the response is available. If the transaction is committed too early, the
    /// placeholder prevents a duplicate request from running.
    /// </summary>
    public AnswerToKeep OutcomeUnknown => ToKeep(KeptAnswer.OutcomeUnknown);

    /// <summary>Returns the request's pending response, or null if the request has no key or is rendering an error page.</summary>
    public static PendingAnswer? Of(HttpContext context) =>
        IdempotentEndpoint.IsErrorPage(context) ? null : context.Features.Get<IdempotencyFeature>()?.Answer;

    /// <summary>Records that the handler is about to run. Returns false if the handler must not run.</summary>
    public async ValueTask<bool> BeginHandlerAsync()
    {
        if (policy.AtMostOnce && State.Stage is AnswerStage.BeforeHandler)
            await RecordStartAsync().ConfigureAwait(false);

        State = State.BeginHandler();
        return !State.IsHeldBack;
    }

    /// <summary>Prepares for a fenced transaction. Returns false if the transaction must not begin.</summary>
    /// <remarks>
    /// <c>AtMostOnce</c> writes its record on another connection. Inside the transaction, that write would deadlock in a single-writer database.
    /// </remarks>
    public ValueTask<bool> BeginTransactionAsync() => policy.AtMostOnce ? BeginHandlerAsync() : new(!State.IsHeldBack);

    /// <param name="outage">The store failure, or null if a newer request has started or a lock was lost.</param>
    public void HoldBack(LockUnavailableException? outage)
    {
        State = State.HoldBack(outage is null ? DiscardReason.Outdated : DiscardReason.Outage);
        Outage = outage;
    }

    /// <summary>Discards the response so that a retry can run, unless the policy forbids it.</summary>
    public void Discard() => State = State.Discard();

    /// <summary>Stores the response. Returns false if a newer request with the same key has started, whose response takes precedence.</summary>
    public ValueTask<bool> KeepAsync(KeptAnswer answer)
    {
        var isAlreadyStored = _inTransaction is { } written && written.Write().SequenceEqual(answer.Write());
        return isAlreadyStored ? new(true) : answers.KeepAsync(ToKeep(answer), CancellationToken.None);
    }

    /// <summary>Returns the record that the fenced transaction writes before it commits, or null if the response isn't stored.</summary>
    public AnswerToKeep? ForTransaction(KeptAnswer answer)
    {
        if (!AnswerRules.ShouldStoreInTransaction(State, policy, answer))
            return null;

        _inTransaction = answer.Body?.Length > policy.MaxAnswerBytes ? new KeptAnswer(answer.Status, [], Body: null) : answer;
        State = State.WriteInTransaction(hasBody: _inTransaction.Body is not null);
        return ToKeep(_inTransaction);
    }

    public void OnCommitted() => State = State.Commit();

    /// <summary>Stores a response through the endpoint's callback, and returns a result that sends it.</summary>
    public async Task<IResult> KeepWithDataAsync(HttpContext context, IResult result, Func<AnswerToKeep, Task> keep)
    {
        // The size limit is checked afterward, so that no part of an oversized response is sent.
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
        {
            throw new InvalidOperationException(
                "Cannot store the response with the data because it is a stream "
                + $"or larger than {nameof(IdempotencyPolicy.MaxAnswerBytes)} ({policy.MaxAnswerBytes} bytes).");
        }

        if (policy.AtMostOnce || policy.Keeps(answer.Status))
        {
            // Many results return normally when they're canceled, which leaves the response truncated.
            context.RequestAborted.ThrowIfCancellationRequested();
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
        record.ToKeep(
            answer.Without(policy.ExcludedHeadersFor(request.IsOfOneBrowser)) with { Origin = request.Origin }, lease.FencingToken, policy.KeepFor);

    private sealed class CapturedResult(KeptAnswer answer, ReadOnlyMemory<byte> body) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            answer.WriteHead(httpContext.Response);
            return httpContext.Response.Body.WriteAsync(body, CancellationToken.None).AsTask();
        }
    }
}

using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>The answer of a running request. The middleware stores it. The endpoint can store it before, together with its data.</summary>
internal sealed class PendingAnswer(IAnswerStore answers, IdempotencyPolicy policy, IdempotentRequest request, RecordAddress record, ILockLease lease)
{
    private bool _hasHandlerBegun;
    private bool _isDiscarded;
    private KeptAnswer? _inTransaction;

    public IdempotencyPolicy Policy => policy;

    public string Caller => request.Caller;

    /// <summary>The lease of the request's key.</summary>
    public ILockLease Lease => lease;

    /// <summary>Whether the request has no answer, because "at most once" could not record its start, or because its fenced transaction failed.</summary>
    public bool IsHeldBack { get; private set; }

    /// <summary>The reason for <see cref="IsHeldBack"/>. Null if a later request has begun, or a lock was lost.</summary>
    public LockUnavailableException? Outage { get; private set; }

    /// <summary>Whether the endpoint has stored an answer together with its data.</summary>
    public bool IsKeptWithData { get; private set; }

    /// <summary>Whether the fenced transaction of the endpoint is committed. Its answer then counts, even if the lock is lost.</summary>
    public bool IsCommitted { get; private set; }

    /// <summary>Returns null if the request has no key, or shows an error page.</summary>
    public static PendingAnswer? Of(HttpContext context) => IdempotentEndpoint.IsErrorPage(context) ? null : context.Features.Get<IdempotencyFeature>()?.Answer;

    /// <summary>Call it directly before the handler. Returns false if the handler must not run.</summary>
    public async ValueTask<bool> BeginHandlerAsync()
    {
        if (policy.AtMostOnce && !_hasHandlerBegun)
        {
            try
            {
                IsHeldBack = !await KeepAsync(KeptAnswer.OutcomeUnknown).ConfigureAwait(false);
            }
            catch (LockUnavailableException outage)
            {
                HoldBack(outage);
            }
        }

        return _hasHandlerBegun = !IsHeldBack;
    }

    public void HoldBack(LockUnavailableException? outage) => (IsHeldBack, Outage) = (true, outage);

    /// <summary>Lets a repeated request run again, unless the policy forbids that.</summary>
    public void Discard() => _isDiscarded = true;

    /// <summary>Whether the middleware stores this answer.</summary>
    public bool IsFinal(KeptAnswer answer)
    {
        // Only the transaction knows whether the work is done. Middleware may still change the form of a committed answer.
        if (_inTransaction is { } written)
            return IsCommitted && answer.Status < StatusCodes.Status400BadRequest && (answer.Body is not null || written.Body is null);

        // A failure after the commit must not replace the answer that was committed.
        if (policy.AtMostOnce && _hasHandlerBegun)
            return !IsKeptWithData || policy.Keeps(answer.Status);

        // A success or a redirect without the handler comes from middleware or a filter that may have done the work in its place.
        return !_isDiscarded && (_hasHandlerBegun || answer.Status < StatusCodes.Status400BadRequest) && policy.Keeps(answer.Status);
    }

    /// <summary>Returns false if a later request with the key has begun, whose answer counts.</summary>
    public ValueTask<bool> KeepAsync(KeptAnswer answer) =>
        _inTransaction is { } written && written.Write().AsSpan().SequenceEqual(answer.Write()) ? new(true) : answers.KeepAsync(ToKeep(answer), CancellationToken.None);

    /// <summary>Returns what the fenced transaction writes before its commit, or null if the answer is not kept.</summary>
    public AnswerToKeep? ForTransaction(KeptAnswer answer)
    {
        if (!IsFinal(answer))
            return null;

        IsKeptWithData = true;
        _inTransaction = answer.Body?.Length > policy.MaxAnswerBytes ? new KeptAnswer(answer.Status, [], Body: null) : answer;
        return ToKeep(_inTransaction);
    }

    public void OnCommitted() => IsCommitted = true;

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
            IsKeptWithData = true;
        }

        return new CapturedResult(answer, body);
    }

    private AnswerToKeep ToKeep(KeptAnswer answer) => record.ToKeep(answer.Without(policy.ExcludedHeaders) with { Origin = request.Origin }, lease.FencingToken, policy.KeepFor);

    private sealed class CapturedResult(KeptAnswer answer, ReadOnlyMemory<byte> body) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            answer.WriteHead(httpContext.Response);
            return httpContext.Response.Body.WriteAsync(body, CancellationToken.None).AsTask();
        }
    }
}

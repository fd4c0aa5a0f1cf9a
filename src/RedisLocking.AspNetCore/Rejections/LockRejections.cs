using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Problems;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>Answers refused requests. The middleware and the exception handler use the same texts.</summary>
internal sealed class LockRejections(IOptions<LockingOptions> options)
{
    private readonly LockingOptions _options = options.Value;

    /// <param name="context">The request.</param>
    /// <param name="retryAfter">When to try again.</param>
    /// <param name="showForm">Answers a browser in place of the error page.</param>
    public Task ConflictAsync(HttpContext context, TimeSpan retryAfter, Func<LockRejectedContext, Task>? showForm = null) => AnswerAsync(
        context, LockRejectionReason.Conflict, _options.RejectionStatusCode, retryAfter,
        "Another request is being processed", "A request that must not run beside this one is being processed. Try again in a moment.", showForm);

    public Task UnavailableAsync(HttpContext context, TimeSpan retryAfter) => AnswerAsync(
        context, LockRejectionReason.Unavailable, StatusCodes.Status503ServiceUnavailable, retryAfter,
        "Locking is unavailable", "It is unknown whether this request may be processed now. Try again in a moment.");

    public Task InvalidAsync(HttpContext context, UnusableRequest unusable, LockRejectionReason reason = LockRejectionReason.InvalidRequest)
    {
        var detail = ProblemPage.IsFor(context.Request) ? unusable.WhyForPeople : unusable.Why;
        return AnswerAsync(context, reason, unusable.StatusCode, retryAfter: null, title: null, detail);
    }

    public Task KeyReusedAsync(HttpContext context) => AnswerAsync(
        context, LockRejectionReason.KeyReused, StatusCodes.Status422UnprocessableEntity, retryAfter: null,
        "The Idempotency-Key was used for another request", "Send a new Idempotency-Key with each new request, and the same one only if you repeat a request.");

    public Task AnswerGoneAsync(HttpContext context) => AnswerAsync(
        context, LockRejectionReason.AnswerGone, StatusCodes.Status410Gone, retryAfter: null,
        "The answer is no longer available", "The request with this Idempotency-Key was processed, but its answer was not kept. It is not processed again.");

    public Task OutcomeUnknownAsync(HttpContext context) => AnswerAsync(
        context, LockRejectionReason.OutcomeUnknown, StatusCodes.Status410Gone, retryAfter: null,
        "The outcome is unknown", "The request with this Idempotency-Key was begun, but has no answer. It is not processed again. Check whether it had an effect before you send it with a new key.");

    private async Task AnswerAsync(
        HttpContext context, LockRejectionReason reason, int statusCode, TimeSpan? retryAfter, string? title, string detail,
        Func<LockRejectedContext, Task>? showForm = null)
    {
        var response = context.Response;
        response.StatusCode = statusCode;
        if (retryAfter is { } wait)
            response.Headers.RetryAfter = Math.Ceiling(wait.TotalSeconds).ToString(CultureInfo.InvariantCulture);

        var problem = new ProblemDetails { Status = statusCode, Title = title, Detail = detail };
        var refusal = new LockRejectedContext(context, reason, problem, retryAfter);
        if (_options.OnRejected is { } onRejected)
        {
            await onRejected(refusal, context.RequestAborted).ConfigureAwait(false);
            if (response.HasStarted)
                return;
        }

        var showsForm = showForm is not null && FormBody.IsForm(context.Request) && ProblemPage.IsFor(context.Request);
        await (showsForm ? showForm!(refusal) : ProblemAnswer.WriteAsync(context, problem, GrpcStatus(reason))).ConfigureAwait(false);
    }

    private static GrpcStatusCode GrpcStatus(LockRejectionReason reason) => reason switch
    {
        LockRejectionReason.Conflict => GrpcStatusCode.Aborted,
        LockRejectionReason.Unavailable => GrpcStatusCode.Unavailable,
        LockRejectionReason.AnswerGone => GrpcStatusCode.FailedPrecondition,
        _ => GrpcStatusCode.InvalidArgument,
    };
}

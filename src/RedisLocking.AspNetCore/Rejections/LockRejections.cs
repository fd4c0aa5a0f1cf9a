using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Problems;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>Answers refused requests. The middleware and the exception handler use the same texts.</summary>
internal sealed class LockRejections(IOptions<LockingOptions> options)
{
    private readonly LockingOptions _options = options.Value;

    public Task ConflictAsync(HttpContext context, TimeSpan retryAfter) => AnswerAsync(
        context, LockRejectionReason.Conflict, _options.RejectionStatusCode, retryAfter,
        "Another request is being processed", "A request that must not run beside this one is being processed. Try again in a moment.");

    public Task UnavailableAsync(HttpContext context, TimeSpan retryAfter) => AnswerAsync(
        context, LockRejectionReason.Unavailable, StatusCodes.Status503ServiceUnavailable, retryAfter,
        "Locking is unavailable", "It is unknown whether this request may be processed now. Try again in a moment.");

    public Task InvalidAsync(HttpContext context, int statusCode, string detail) =>
        AnswerAsync(context, LockRejectionReason.InvalidRequest, statusCode, retryAfter: null, title: null, detail);

    public Task InvalidKeyAsync(HttpContext context, string detail) =>
        AnswerAsync(context, LockRejectionReason.InvalidKey, StatusCodes.Status400BadRequest, retryAfter: null, title: null, detail);

    public Task KeyReusedAsync(HttpContext context) => AnswerAsync(
        context, LockRejectionReason.KeyReused, StatusCodes.Status422UnprocessableEntity, retryAfter: null,
        "The Idempotency-Key was used for another request", "Send a new Idempotency-Key with each new request, and the same one only if you repeat a request.");

    public Task AnswerGoneAsync(HttpContext context) => AnswerAsync(
        context, LockRejectionReason.AnswerGone, StatusCodes.Status410Gone, retryAfter: null,
        "The answer is no longer available", "The request with this Idempotency-Key was processed, but its answer was not kept. It is not processed again.");

    public Task OutcomeUnknownAsync(HttpContext context) => AnswerAsync(
        context, LockRejectionReason.OutcomeUnknown, StatusCodes.Status410Gone, retryAfter: null,
        "The outcome is unknown", "The request with this Idempotency-Key was begun, but has no answer. It is not processed again. Check whether it had an effect before you send it with a new key.");

    private async Task AnswerAsync(HttpContext context, LockRejectionReason reason, int statusCode, TimeSpan? retryAfter, string? title, string detail)
    {
        var response = context.Response;
        response.StatusCode = statusCode;
        if (retryAfter is { } wait)
            response.Headers.RetryAfter = Math.Ceiling(wait.TotalSeconds).ToString(CultureInfo.InvariantCulture);

        var problem = new ProblemDetails { Status = statusCode, Title = title, Detail = detail };
        if (_options.OnRejected is { } onRejected)
        {
            await onRejected(new LockRejectedContext(context, reason, problem, retryAfter), context.RequestAborted).ConfigureAwait(false);
            if (response.HasStarted)
                return;
        }

        await ProblemAnswer.WriteAsync(context, problem, GrpcStatus(reason)).ConfigureAwait(false);
    }

    private static GrpcStatusCode GrpcStatus(LockRejectionReason reason) => reason switch
    {
        LockRejectionReason.Conflict => GrpcStatusCode.Aborted,
        LockRejectionReason.Unavailable => GrpcStatusCode.Unavailable,
        LockRejectionReason.AnswerGone => GrpcStatusCode.FailedPrecondition,
        _ => GrpcStatusCode.InvalidArgument,
    };
}

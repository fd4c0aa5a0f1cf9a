using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Infrastructure;
using RedisLocking.AspNetCore.Idempotency;

namespace RedisLocking;

/// <summary>Lets an idempotent endpoint store its answer together with its data, or not at all.</summary>
public static class IdempotentAnswerExtensions
{
    /// <summary>
    /// Stores the answer with <paramref name="keep"/>, for example in the transaction that writes the data. Then either both exist or neither. Return the
    /// result of this method after the commit. If the commit fails, the endpoint can return another result.
    /// </summary>
    /// <param name="context">The request.</param>
    /// <param name="result">The answer.</param>
    /// <param name="keep">
    /// Stores it. It is not called if the request has no <c>Idempotency-Key</c>, or if the policy does not keep an answer with this status.
    /// </param>
    /// <returns>The answer as a result.</returns>
    /// <exception cref="InvalidOperationException">
    /// The endpoint is not <see cref="IdempotentAttribute"/>, or the answer is a stream or larger than <see cref="IdempotencyPolicy.MaxAnswerBytes"/>.
    /// </exception>
    /// <exception cref="OperationCanceledException">The request was cancelled, for example because it lost its lock. The answer may be cut off, and is not stored.</exception>
    public static Task<IResult> KeepAnswerAsync(this HttpContext context, IResult result, Func<AnswerToKeep, Task> keep)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(result);
        ArgumentNullException.ThrowIfNull(keep);
        var feature = context.Features.Get<IdempotencyFeature>()
            ?? throw new InvalidOperationException(
                "Cannot store the response because idempotency is not enabled for this endpoint. "
                + "Apply [Idempotent] to the endpoint and call builder.AddRedisLocks().");
        return feature.Answer is { } answer ? answer.KeepWithDataAsync(context, result, keep) : Task.FromResult(result);
    }

    /// <summary>
    /// Same as <see cref="KeepAnswerAsync(HttpContext, IResult, Func{AnswerToKeep, Task})"/>, for the result of a controller. It is written
    /// with the formatters and the JSON options of controllers. Result filters, such as <c>[Produces]</c>, do not see it.
    /// </summary>
    /// <inheritdoc cref="KeepAnswerAsync(HttpContext, IResult, Func{AnswerToKeep, Task})"/>
    [OverloadResolutionPriority(-1)] // A result of both kinds stays an IResult.
    public static Task<ActionResult> KeepAnswerAsync(this HttpContext context, IActionResult result, Func<AnswerToKeep, Task> keep)
    {
        ArgumentNullException.ThrowIfNull(result);
        return ControllerResults.ToActionResultAsync(context.KeepAnswerAsync(ControllerResults.ToResult(result), keep));
    }

    /// <inheritdoc cref="KeepAnswerAsync(HttpContext, IActionResult, Func{AnswerToKeep, Task})"/>
    /// <typeparam name="TValue">The value of a success.</typeparam>
    [OverloadResolutionPriority(-1)]
    public static Task<ActionResult> KeepAnswerAsync<TValue>(this HttpContext context, ActionResult<TValue> result, Func<AnswerToKeep, Task> keep)
    {
        ArgumentNullException.ThrowIfNull(result);
        return context.KeepAnswerAsync(((IConvertToActionResult)result).Convert(), keep);
    }

    /// <summary>
    /// Says that the request has changed nothing, so that a repeated one runs again. An endpoint filter calls it when it refuses a request,
    /// because ASP.NET Core does not tell its answer from the handler's.
    /// </summary>
    /// <param name="context">The request.</param>
    /// <remarks>It does nothing if the request is not idempotent, or if its policy has <see cref="IdempotencyPolicy.AtMostOnce"/>.</remarks>
    public static void DoNotKeepAnswer(this HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        context.Features.Get<IdempotencyFeature>()?.Answer?.Discard();
    }
}

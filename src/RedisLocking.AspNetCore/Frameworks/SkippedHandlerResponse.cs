using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.Unions;

namespace RedisLocking.AspNetCore.Frameworks;

/// <summary>Lets the filters of a minimal API validate a request, but prevents its handler from running.</summary>
/// <remarks>
/// No filter can be placed directly before the handler. However, ASP.NET Core reads the status code at that point, and skips the handler if it's an
/// error, as it is after a binding failure. This feature therefore fixes the status code at an error as soon as it's read. Source-generated code
/// skips the handler only for 400, so it must not read another error that a filter has set.
/// </remarks>
internal sealed class SkippedHandlerResponse(IHttpResponseFeature inner, bool isGenerated) : IHttpResponseFeature
{
    private bool _mayHaveReachedHandler;
    private bool _hasFilterSetError;

    public int StatusCode
    {
        get
        {
            _mayHaveReachedHandler = true;
            if (!inner.HasStarted && !IsError(inner.StatusCode))
                inner.StatusCode = StatusCodes.Status400BadRequest;
            return IsError(inner.StatusCode) && !isGenerated ? inner.StatusCode : StatusCodes.Status400BadRequest;
        }
        set
        {
            _hasFilterSetError = IsError(value);
            inner.StatusCode = _mayHaveReachedHandler && !IsError(value) ? StatusCodes.Status400BadRequest : value;
        }
    }

    public string? ReasonPhrase { get => inner.ReasonPhrase; set => inner.ReasonPhrase = value; }

    public IHeaderDictionary Headers { get => inner.Headers; set => inner.Headers = value; }

    [Obsolete("Use IHttpResponseBodyFeature.Stream instead.")]
    public Stream Body { get => inner.Body; set => inner.Body = value; }

    public bool HasStarted => inner.HasStarted;

    /// <summary>Runs the filters. Returns their result, or the result of <paramref name="reject"/> if they accepted the request.</summary>
    public static async ValueTask<object?> RunFiltersAsync(
        EndpointFilterInvocationContext invocation, EndpointFilterDelegate filters, Func<IResult> reject, bool isGenerated)
    {
        var features = invocation.HttpContext.Features;
        var original = features.GetRequiredFeature<IHttpResponseFeature>();
        var response = new SkippedHandlerResponse(original, isGenerated);
        features.Set<IHttpResponseFeature>(response);
        object? result;
        try
        {
            result = await filters(invocation).ConfigureAwait(false);
        }
        finally
        {
            features.Set(original);
        }

        return response.IsFromValidation(result) ? result : reject();
    }

    public void OnStarting(Func<object, Task> callback, object state) => inner.OnStarting(callback, state);

    public void OnCompleted(Func<object, Task> callback, object state) => inner.OnCompleted(callback, state);

    private static bool IsError(int? statusCode) => statusCode >= StatusCodes.Status400BadRequest;

    private static bool IsErrorResult(object? result) => UnionTypes.Unwrap(result) switch
    {
        INestedHttpResult nested => IsErrorResult(nested.Result),
        IStatusCodeHttpResult withStatus => IsError(withStatus.StatusCode),
        var other => other is ProblemDetails or ChallengeHttpResult or ForbidHttpResult,
    };

    // If the request might have reached the handler, only an error is kept, because any other result would suggest that the handler has run.
    private bool IsFromValidation(object? result) => !_mayHaveReachedHandler || _hasFilterSetError || HasStarted || IsErrorResult(result);
}

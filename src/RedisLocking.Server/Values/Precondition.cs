using RedisLocking.Optimistic;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Values;

/// <summary>
/// Reads the precondition of a request that changes a value. <c>If-Match</c> or <c>If-None-Match</c> is required, so that a client can't overwrite a value
/// that it hasn't read.
/// </summary>
internal static class Precondition
{
    private const string MissingHeaderAdvice = "Read the value, and send its ETag in the If-Match header";

    /// <summary>Reads the condition for an existing value: <c>If-Match</c> with its ETag, or with an asterisk for any version.</summary>
    /// <exception cref="ProblemException">The header is missing.</exception>
    /// <exception cref="BadHttpRequestException">The header is invalid.</exception>
    public static async ValueTask<Comparison> ReadForDeleteAsync(HttpContext context, string key)
    {
        var ifMatch = await ReadIfMatchAsync(context, key);
        return ifMatch ?? throw CreateRequiredException($"{MissingHeaderAdvice}.");
    }

    /// <summary>
    /// Reads the condition for a new or existing value: <c>If-Match</c>, or <c>If-None-Match</c> with an asterisk if the value must not exist.
    /// </summary>
    /// <exception cref="ProblemException">Both headers are missing, both are present, or <c>If-None-Match</c> isn't an asterisk.</exception>
    /// <exception cref="BadHttpRequestException"><c>If-Match</c> is invalid.</exception>
    public static async ValueTask<Comparison> ReadForPutAsync(HttpContext context, string key)
    {
        var ifMatch = await ReadIfMatchAsync(context, key);
        var ifNoneMatch = context.Request.Headers.IfNoneMatch;
        if (ifNoneMatch.Count == 0)
            return ifMatch ?? throw CreateRequiredException($"{MissingHeaderAdvice}, or an asterisk in If-None-Match if there is no value yet.");
        if (ifMatch is not null)
            throw ProblemException.BadRequest("Send either If-Match or If-None-Match, but not both.");
        if (ifNoneMatch == "*")
            return Compare.Absent(key);
        throw ProblemException.BadRequest(
            "In a request that changes a value, If-None-Match must be an asterisk, which means that the value must not exist yet.");
    }

    private static async ValueTask<Comparison?> ReadIfMatchAsync(HttpContext context, string key)
    {
        var ifMatch = (await IfMatch.BindAsync(context))!;
        if (!ifMatch.IsGiven)
            return null;
        return ifMatch.Expected.ExactVersion is { } version ? Compare.Version(key).Equal(version) : Compare.Exists(key);
    }

    private static ProblemException CreateRequiredException(string message) =>
        new(StatusCodes.Status428PreconditionRequired, ProblemCodes.PreconditionRequired, message);
}

using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Names;

/// <summary>Points out input that has no effect: a query parameter such as <c>?ttl=5m</c>, or the body of a renewal.</summary>
internal sealed class UnreadInput(TimeProvider time, ILogger<UnreadInput> logger)
{
    private static readonly TimeSpan BetweenLogs = TimeSpan.FromMinutes(1);

    // Timestamps. 0 means never.
    private long _loggedQuery, _loggedBody;

    public Task PointOutAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint()?.Metadata is not { } metadata || metadata.GetMetadata<QueryNames>() is not { } known)
            return next(context);

        if (context.Request.QueryString.HasValue)
            PointOut(context, known);
        if (metadata.GetMetadata<IAcceptsMetadata>() is null && HasBody(context))
        {
            Notices.Add(context, "This route reads no body, so the body has no effect. The TTL of a lease is set when its lock is acquired.");
            if (MayLog(ref _loggedBody))
                logger.UnreadBody(context.User.Identity?.Name ?? "", context.Request.Method);
        }

        return next(context);
    }

    // Some clients send {} with every request.
    private static bool HasBody(HttpContext context) => context.Request.ContentLength is { } length
        ? length > "{}".Length
        : context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody is true;

    private bool MayLog(ref long logged)
    {
        var last = Interlocked.Read(ref logged);
        return (last == 0 || time.GetElapsedTime(last) >= BetweenLogs)
            && Interlocked.CompareExchange(ref logged, Math.Max(time.GetTimestamp(), 1), last) == last;
    }

    private void PointOut(HttpContext context, QueryNames known)
    {
        if (context.Request.Query.Keys.FirstOrDefault(name => !known.Has(name)) is not { } unknown)
            return;

        // The name goes into a header and a log message, so only a simple one is repeated.
        var name = unknown.Length is > 0 and <= 32 && unknown.All(char.IsAsciiLetterOrDigit) ? $"'{unknown}'" : "of another name";
        Notices.Add(context, $"The query parameter {name} is unknown and has no effect. The options of a lock belong in the JSON body.");
        if (MayLog(ref _loggedQuery))
            logger.UnknownQueryParameter(context.User.Identity?.Name ?? "", context.Request.Method, name);
    }
}

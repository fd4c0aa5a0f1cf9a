using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Names;

/// <summary>Adds a notice to the response and logs a warning if a request has input that is ignored, such as <c>?ttl=5m</c> or the body of a renewal.</summary>
internal sealed class UnreadInput(TimeProvider time, ILogger<UnreadInput> logger)
{
    private const int MaxReportedNameLength = 32;

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    // The timestamp of the last log message of each kind, or 0 if there was none.
    private long _queryLoggedAt;
    private long _bodyLoggedAt;

    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint()?.Metadata is not { } metadata || metadata.GetMetadata<QueryNames>() is not { } known)
            return next(context);

        if (context.Request.QueryString.HasValue)
            CheckQuery(context, known);
        if (metadata.GetMetadata<IAcceptsMetadata>() is null && HasBody(context))
        {
            Notices.Add(context, "This route reads no body, so the body has no effect. The TTL of a lease is set when its lock is acquired.");
            if (TryStartLogInterval(ref _bodyLoggedAt))
                logger.UnreadBody(context.User.Identity?.Name ?? "", context.Request.Method);
        }

        return next(context);
    }

    // Some clients send {} with every request.
    private static bool HasBody(HttpContext context) => context.Request.ContentLength is { } length
        ? length > "{}".Length
        : context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody is true;

    private bool TryStartLogInterval(ref long loggedAt)
    {
        var last = Interlocked.Read(ref loggedAt);
        var isDue = last == 0 || time.GetElapsedTime(last) >= LogInterval;
        if (!isDue)
            return false;
        var replaced = Interlocked.CompareExchange(ref loggedAt, Math.Max(time.GetTimestamp(), 1), last);
        return replaced == last;
    }

    private void CheckQuery(HttpContext context, QueryNames known)
    {
        if (context.Request.Query.Keys.FirstOrDefault(name => !known.Contains(name)) is not { } unknown)
            return;

        // The name is written to a header and to the log, so only a short alphanumeric name is included.
        var isSafeToReport = unknown.Length is > 0 and <= MaxReportedNameLength && unknown.All(char.IsAsciiLetterOrDigit);
        var name = isSafeToReport ? $"'{unknown}'" : "with an unusual name";
        Notices.Add(context, $"The query parameter {name} is unknown and has no effect. The options of a lock belong in the JSON body.");
        if (TryStartLogInterval(ref _queryLoggedAt))
            logger.UnknownQueryParameter(context.User.Identity?.Name ?? "", context.Request.Method, name);
    }
}

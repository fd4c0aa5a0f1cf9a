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
        var metadata = context.GetEndpoint()?.Metadata;
        if (metadata?.GetMetadata<QueryNames>() is not { } knownNames)
            return next(context);

        if (context.Request.QueryString.HasValue)
            ReportUnknownQueryParameter(context, knownNames);

        var readsBody = metadata.GetMetadata<IAcceptsMetadata>() is not null;
        if (!readsBody && HasBody(context))
            ReportUnreadBody(context);

        return next(context);
    }

    // Some clients send {} with every request, so a body of that size doesn't count.
    private static bool HasBody(HttpContext context)
    {
        if (context.Request.ContentLength is { } length)
            return length > "{}".Length;
        return context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody is true;
    }

    /// <summary>Determines whether a message can be logged now. It returns true to at most one caller per <see cref="LogInterval"/>.</summary>
    /// <param name="loggedAt">The field with the timestamp of the last message of this kind. It's updated if the result is true.</param>
    private bool TryStartLogInterval(ref long loggedAt)
    {
        var lastLoggedAt = Interlocked.Read(ref loggedAt);
        var isDue = lastLoggedAt == 0 || time.GetElapsedTime(lastLoggedAt) >= LogInterval;
        if (!isDue)
            return false;

        var now = Math.Max(time.GetTimestamp(), 1); // 0 means that no message was logged.
        var replaced = Interlocked.CompareExchange(ref loggedAt, now, lastLoggedAt);
        return replaced == lastLoggedAt;
    }

    private void ReportUnreadBody(HttpContext context)
    {
        Notices.Add(context, "This route reads no body, so the body has no effect. The TTL of a lease is set when its lock is acquired.");
        if (TryStartLogInterval(ref _bodyLoggedAt))
            logger.RequestBodyIgnored(context.User.Identity?.Name ?? "", context.Request.Method);
    }

    private void ReportUnknownQueryParameter(HttpContext context, QueryNames knownNames)
    {
        var unknown = context.Request.Query.Keys.FirstOrDefault(name => !knownNames.Contains(name));
        if (unknown is null)
            return;

        // The name is written to a header and to the log, so only a short alphanumeric name is included.
        var isSafeToReport = unknown.Length is > 0 and <= MaxReportedNameLength && unknown.All(char.IsAsciiLetterOrDigit);
        var name = isSafeToReport ? $"'{unknown}'" : "with an unusual name";
        Notices.Add(context, $"The query parameter {name} is unknown and has no effect. The options of a lock belong in the JSON body.");
        if (TryStartLogInterval(ref _queryLoggedAt))
            logger.UnknownQueryParameter(context.User.Identity?.Name ?? "", context.Request.Method, name);
    }
}

using System.Text.Json;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Names;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Streaming;

namespace RedisLocking.Server.Events;

/// <summary>Maps <c>/v1/events</c> and <c>/v1/history</c>, which return live and past lock events.</summary>
internal static class EventEndpoints
{
    public static void MapEvents(this IEndpointRouteBuilder api)
    {
        var routes = api.MapGroup("").WithTags("Operators");
        routes.MapGet("/events", StreamAsync).WithName("followEvents").RequireAuthorization(Scopes.Read).WithMetadata(new QueryNames("prefix"))
            .WithSummary("Streams new lock events as server-sent events.")
            .WithDescription("Events are intended for monitoring. Locking doesn't depend on them.")
            .Produces<LockEvent>(contentType: "text/event-stream").Problems();
        routes.MapGet("/history/{**name}", HistoryOf).WithName("getHistory").RequireAuthorization(Scopes.Read)
            .WithSummary("Returns the past events of a lock that this service instance has retained.")
            .Produces<HistoryAnswer>().Problems(StatusCodes.Status400BadRequest);
    }

    private static async Task<IResult> StreamAsync(HttpContext context, EventFeed feed, WaiterLimit waiting, TimeProvider time, string? prefix = null)
    {
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, waiting.Closing);
        using var subscription = feed.TrySubscribe();
        if (subscription is null)
            return ServiceProblems.TooManyListen(context, EventFeed.MostListeners);
        var messages = subscription.Events.ReadAllAsync(leaving.Token)
            .Where(one => prefix is null || one.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Where(one => context.User.MayUse(one.Name))
            .Select(CreateMessage);
        await ServerSentEvents.SendAsync(context.Response, messages, time, leaving.Token);
        return TypedResults.Empty;
    }

    private static byte[] CreateMessage(LockEvent lockEvent)
    {
        var type = JsonSerializer.Serialize(lockEvent.Type, EventsJson.Default.LockEventType).Trim('"');
        return ServerSentEvents.Message(type, lockEvent, EventsJson.Default.LockEvent);
    }

    private static IResult HistoryOf(HttpContext context, RequestedLock requested, EventHistory history) => context.User.MayUse(requested.Name.Value)
        ? TypedResults.Ok(new HistoryAnswer(history.Of(requested.Name.Value)))
        : ServiceProblems.OtherPrefix();
}

/// <summary>The past events of a lock.</summary>
/// <param name="Events">The events, newest first. At most 100.</param>
internal sealed record HistoryAnswer(IReadOnlyList<LockEvent> Events);

using System.Text.Json;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Diagnostics;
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
            .Produces<LockEvent>(contentType: "text/event-stream").ProducesProblems();
        routes.MapGet("/history/{**name}", GetHistory).WithName("getHistory").RequireAuthorization(Scopes.Read)
            .WithSummary("Returns the past events of a lock that this service instance has retained.")
            .Produces<HistoryAnswer>().ProducesProblems(StatusCodes.Status400BadRequest);
    }

    private static async Task<IResult> StreamAsync(
        HttpContext context, EventFeed feed, WaiterLimit waiting, TimeProvider time, ILogger<EventFeed> logger, string? prefix = null)
    {
        using var cancellation = waiting.CreateCancellation(context);
        var caller = context.User;
        using var subscription = feed.TrySubscribe(
            lockEvent => lockEvent.Name.StartsWith(prefix ?? "", StringComparison.Ordinal) && caller.CanAccess(lockEvent.Name));
        if (subscription is null)
            return ServiceProblems.TooManyListeners(context, EventFeed.MaxSubscribers);
        var messages = subscription.Events.ReadAllAsync(cancellation.Token).Select(CreateMessage);
        await ServerSentEvents.SendAsync(context.Response, messages, time, cancellation.Token);

        var hasOverflowed = subscription.Events.Completion.IsCompleted;
        if (hasOverflowed)
            logger.EventStreamOverflowed(caller.Identity!.Name!, EventFeed.MaxUnreadEvents);
        return TypedResults.Empty;
    }

    private static byte[] CreateMessage(LockEvent lockEvent)
    {
        // The name of the server-sent event is the JSON name of the type, such as handed-off.
        var type = JsonSerializer.Serialize(lockEvent.Type, EventsJson.Default.LockEventType).Trim('"');
        return ServerSentEvents.FormatEvent(type, lockEvent, EventsJson.Default.LockEvent);
    }

    private static IResult GetHistory(HttpContext context, RequestedLock requested, EventHistory history) => context.User.CanAccess(requested.Name.Value)
        ? TypedResults.Ok(new HistoryAnswer(history.GetEvents(requested.Name.Value)))
        : ServiceProblems.NameNotAllowed();
}

/// <summary>The past events of a lock.</summary>
/// <param name="Events">The events, newest first. At most 100.</param>
internal sealed record HistoryAnswer(IReadOnlyList<LockEvent> Events);

using System.Runtime.CompilerServices;
using RedisLocking.Core.Logging;
using RedisLocking.Optimistic;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Streaming;
using RedisLocking.Server.Values;

namespace RedisLocking.Server.Changes;

/// <summary>
/// Streams the changes of a key range to a client, exactly once and in order. The ID of each event is the position of its change, which the client sends
/// when it reconnects.
/// </summary>
internal sealed class ChangeStream(
    IVersionedStore store, BodyMemory memory, WaiterLimit waiterLimit, TimeProvider time, OutageLog outageLog, ILogger<ChangeStream> logger)
{
    public async Task<IResult> ServeAsync(HttpContext context, KeyRange range, ChangePosition? after)
    {
        using var admission = waiterLimit.TryEnter(context);
        if (admission is null)
            return waiterLimit.Reject(context);
        try
        {
            using var cancellation = waiterLimit.CreateCancellation(context);
            var history = (IRangeHistory)store.History;
            if (after is not { } start)
                start = await GetCurrentPositionAsync(cancellation.Token);

            // Probe the history before the response starts, so that an error can still be returned as a status code. This reads no later revisions.
            await HistoryProblems.RunAsync(() => history.ReadRangeChangesAsync(range, start, start.Revision, limit: 1, cancellation.Token));
            var pages = new MeteredWatch(context, history, range, memory, time).WatchAsync(start, cancellation.Token);
            var messages = CreateMessagesAsync(pages, start, context.User.CanAccessValue, cancellation.Token);
            await ServerSentEvents.SendAsync(context.Response, messages, time, cancellation.Token);
        }
        catch (Exception exception) when (context.Response.HasStarted && exception is StoreUnavailableException or InvalidOperationException)
        {
            // The response has started, so the client receives the error only when it reconnects.
            outageLog.For(logger, exception).ChangeStreamClosed(exception.Message);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return WaiterLimit.CreateCanceledResponse(context);
        }

        return TypedResults.Empty;
    }

    private static async IAsyncEnumerable<byte[]> CreateMessagesAsync(
        IAsyncEnumerable<ChangePage> pages, ChangePosition start, Func<string, bool> isAllowed, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // Send the position first, so that a client that disconnects before the first event also resumes from here.
        yield return ServerSentEvents.FormatId(ChangeId.Format(start));
        await using var watch = pages.GetAsyncEnumerator(cancellationToken);
        HistoryCompactedException? compacted = null;
        while (await TryMoveNextAsync())
        {
            var page = watch.Current;
            foreach (var change in page.Changes.Where(change => isAllowed(change.Key)))
            {
                var type = change.Entry is null ? "delete" : "put";
                yield return ServerSentEvents.FormatEvent(type, ChangeAnswer.From(change), ChangesJson.Default.ChangeAnswer, ChangeId.Format(change.Position));
            }

            // Advance the client's position. If its values rarely change, it would otherwise reconnect with a position that was compacted.
            var isLastChangeSent = page.Changes is [.., var lastChange] && isAllowed(lastChange.Key);
            if (!isLastChangeSent)
                yield return ServerSentEvents.FormatId(ChangeId.Format(page.Position!.Value));
        }

        if (compacted is not null)
            yield return ServerSentEvents.FormatEvent("compacted", new CompactedAnswer(compacted.OldestRevision), ChangesJson.Default.CompactedAnswer);

        // An iterator can't yield inside a try block with a catch clause, so this function catches the exception and stores it for the final event.
        async ValueTask<bool> TryMoveNextAsync()
        {
            try
            {
                return await watch.MoveNextAsync();
            }
            catch (HistoryCompactedException exception)
            {
                compacted = exception;
                return false;
            }
        }
    }

    private async Task<ChangePosition> GetCurrentPositionAsync(CancellationToken cancellationToken)
    {
        // Any read returns the current revision, so the key is arbitrary.
        var reply = await store.ExecuteAsync(new TransactionRequest([], [Operation.Get("now")], []), cancellationToken);
        return ChangePosition.EndOf(reply.Revision);
    }
}

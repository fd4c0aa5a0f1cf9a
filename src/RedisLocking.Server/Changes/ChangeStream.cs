using System.Runtime.CompilerServices;
using RedisLocking.Optimistic;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Streaming;
using RedisLocking.Server.Values;

namespace RedisLocking.Server.Changes;

/// <summary>
/// Sends a listener each change of some values, once and in order. Each event has the position of its change as its id, which a
/// client sends when it connects again.
/// </summary>
internal sealed class ChangeStream(IVersionedStore store, BodyMemory memory, WaiterLimit waiting, TimeProvider time, ILogger<ChangeStream> logger)
{
    public async Task<IResult> ServeAsync(HttpContext context, KeyRange range, ChangePosition? after)
    {
        using var admission = waiting.TryEnter(context);
        if (admission is null)
            return waiting.Reject(context);
        try
        {
            using var leaving = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, waiting.Closing);
            var history = (IRangeHistory)store.History;
            var first = after ?? await NowAsync(leaving.Token);

            // Refusals can still be ordinary responses here. This reads no values of later revisions.
            await HistoryProblems.ReadAsync(() => history.ReadRangeChangesAsync(range, first, first.Revision, limit: 1, leaving.Token));
            var pages = new MeteredWatch(context, history, range, memory, time).WatchAsync(first, leaving.Token);
            await ServerSentEvents.SendAsync(context.Response, MessagesAsync(pages, first, context.User.MayUseValue, leaving.Token), time, leaving.Token);
        }
        catch (Exception ended) when (context.Response.HasStarted && ended is StoreUnavailableException or InvalidOperationException)
        {
            // A client that connects again gets the reason as a response.
            logger.WatchEnded(ended.Message);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return ServiceProblems.Stopping(context);
        }

        return TypedResults.Empty;
    }

    private static async IAsyncEnumerable<byte[]> MessagesAsync(
        IAsyncEnumerable<ChangePage> pages, ChangePosition first, Func<string, bool> isAllowed, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // So a client that is disconnected before the first event also continues from here.
        yield return ServerSentEvents.Position(ChangeId.Of(first));
        await using var watch = pages.GetAsyncEnumerator(cancellationToken);
        HistoryCompactedException? compacted = null;
        while (await HasNextAsync())
        {
            var page = watch.Current;
            foreach (var change in page.Changes.Where(change => isAllowed(change.Key)))
                yield return ServerSentEvents.Message(change.Entry is null ? "delete" : "put", ChangeAnswer.Of(change), ChangesJson.Default.ChangeAnswer, ChangeId.Of(change.Position));

            // A listener to values that rarely change would otherwise connect again with a position that is no longer kept.
            if (page.Changes is not [.., var last] || !isAllowed(last.Key))
                yield return ServerSentEvents.Position(ChangeId.Of(page.Position!.Value));
        }

        if (compacted is not null)
            yield return ServerSentEvents.Message("compacted", new CompactedAnswer(compacted.OldestRevision), ChangesJson.Default.CompactedAnswer);

        async ValueTask<bool> HasNextAsync()
        {
            try
            {
                return await watch.MoveNextAsync();
            }
            catch (HistoryCompactedException missed)
            {
                compacted = missed;
                return false;
            }
        }
    }

    private async Task<ChangePosition> NowAsync(CancellationToken cancellationToken) =>
        ChangePosition.EndOf((await store.ExecuteAsync(new TransactionRequest([], [Operation.Get("now")], []), cancellationToken)).Revision);
}

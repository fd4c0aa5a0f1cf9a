using System.Runtime.CompilerServices;
using RedisLocking.Optimistic;
using RedisLocking.Server.Bodies;

namespace RedisLocking.Server.Changes;

/// <summary>Watches changes for one client. A large page counts toward <see cref="BodyMemory"/> until the client requests the next page.</summary>
internal sealed class MeteredWatch(HttpContext context, IRangeHistory history, KeyRange range, BodyMemory memory, TimeProvider time)
{
    // A page that waits for a reservation is already in memory. Clients that receive the same page share it, so a short wait costs little.
    private static readonly TimeSpan LongestWaitWithPage = TimeSpan.FromSeconds(1);

    public async IAsyncEnumerable<ChangePage> WatchAsync(ChangePosition after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        MemoryReservation? taken = null;
        try
        {
            while (true)
            {
                await foreach (var page in history.WatchRangeAsync(range, after, cancellationToken))
                {
                    var bytes = page.Changes.Sum(change => change.Key.Length + (change.Entry?.Value.Length ?? 0));
                    if (bytes > BodyMemory.Small)
                    {
                        taken ??= await TryEnterAsync(bytes, cancellationToken);
                        if (taken is null)
                            break;
                    }

                    after = page.Position!.Value;
                    taken?.StartTransfer();
                    yield return page;
                    taken?.Dispose();
                    taken = null;
                }

                // Drop the page while waiting for memory, and then read it again.
                taken = await memory.EnterMessageAsync(context, ChangeEndpoints.MostBytes, cancellationToken);
            }
        }
        finally
        {
            taken?.Dispose();
        }
    }

    private async Task<MemoryReservation?> TryEnterAsync(int bytes, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(LongestWaitWithPage, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await memory.EnterMessageAsync(context, bytes, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}

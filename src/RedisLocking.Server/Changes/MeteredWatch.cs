using System.Runtime.CompilerServices;
using RedisLocking.Optimistic;
using RedisLocking.Server.Bodies;

namespace RedisLocking.Server.Changes;

/// <summary>Watches changes for one client. A large page counts toward <see cref="BodyMemory"/> until the client requests the next page.</summary>
internal sealed class MeteredWatch(HttpContext context, IRangeHistory history, KeyRange range, BodyMemory memory, TimeProvider time)
{
    // A page that waits for a reservation is already in memory. Clients that receive the same page share it, so a short wait costs little.
    private static readonly TimeSpan MaxWaitWithPage = TimeSpan.FromSeconds(1);

    public async IAsyncEnumerable<ChangePage> WatchAsync(ChangePosition after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        MemoryReservation? reservation = null;
        try
        {
            while (true)
            {
                await foreach (var page in history.WatchRangeAsync(range, after, cancellationToken))
                {
                    var bytes = page.Changes.Sum(change => change.Key.Length + (change.Entry?.Value.Length ?? 0));
                    if (bytes > BodyMemory.SmallBodySize)
                    {
                        // A reservation already exists if this is the first page after the watch was restarted.
                        reservation ??= await TryReserveAsync(bytes, cancellationToken);
                        if (reservation is null)
                            break;
                    }

                    after = page.Position!.Value;
                    reservation?.StartTransfer();
                    yield return page;
                    reservation?.Dispose();
                    reservation = null;
                }

                // No memory was available for the last page, so it was dropped. Wait for enough memory for any page, and restart the watch to read it again.
                reservation = await memory.ReserveMessageAsync(context, ChangeEndpoints.MaxPageBytes, cancellationToken);
            }
        }
        finally
        {
            reservation?.Dispose();
        }
    }

    /// <summary>Reserves the memory for a page, or returns null if it isn't available within <see cref="MaxWaitWithPage"/>.</summary>
    private async Task<MemoryReservation?> TryReserveAsync(int bytes, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(MaxWaitWithPage, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await memory.ReserveMessageAsync(context, bytes, linked.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}

using System.Runtime.CompilerServices;
using RedisLocking.Optimistic;
using RedisLocking.Server.Bodies;

namespace RedisLocking.Server.Changes;

/// <summary>
/// Watches the changes of a key range for one client, within the memory limit of <see cref="BodyMemory"/>. Memory is reserved for each large page until
/// the caller requests the next page.
/// </summary>
internal sealed class MeteredWatch(HttpContext context, IRangeHistory history, KeyRange range, BodyMemory memory, TimeProvider time)
{
    // How long a page that has already been read is retained while it waits for a reservation. Its memory isn't counted during that time, but clients
    // that receive the same page share one copy, so a short wait costs little.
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

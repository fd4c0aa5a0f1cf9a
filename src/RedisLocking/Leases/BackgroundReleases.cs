using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using RedisLocking.Diagnostics;

namespace RedisLocking.Leases;

/// <summary>
/// The releases that were sent and whose holders do not wait for the answer (<see cref="LeaseOptions.ReleaseInBackground"/>). Code
/// that could still find such a lease in Redis waits in the holder's place.
/// </summary>
/// <remarks>Each release ends within the operation deadline. A failed release fails no task of this class.</remarks>
internal sealed class BackgroundReleases(ILogger logger)
{
    /// <summary>Further holders wait for their releases. So many complete well within the timeout of a call.</summary>
    public const int MostOpen = 1024;

    private readonly Lock _gate = new();

    // For each lock, the number of its open releases, and a task that completes when all of them have ended.
    private readonly Dictionary<LockName, (int Count, Task? Ended)> _open = [];
    private volatile int _count;

    /// <summary>Follows the release of a lease. Returns whether its holder may go on, which is so unless too many are open.</summary>
    public bool Add(RedisLease lease, Task<bool> answer)
    {
        lock (_gate)
        {
            ref var open = ref CollectionsMarshal.GetValueRefOrAddDefault(_open, lease.Name, out _);
            open = (open.Count + 1, FollowAsync(lease, answer, earlier: open.Ended));
            return ++_count <= MostOpen;
        }
    }

    /// <summary>Completes when the releases of a lock have ended that are open now.</summary>
    public Task WaitAsync(LockName name, CancellationToken cancellationToken = default)
    {
        if (_count == 0)
            return Task.CompletedTask;
        lock (_gate)
            return _open.GetValueOrDefault(name).Ended?.WaitAsync(cancellationToken) ?? Task.CompletedTask;
    }

    /// <summary>Same, for all locks.</summary>
    public Task WaitForAllAsync()
    {
        lock (_gate)
            return Task.WhenAll(_open.Values.Select(static open => open.Ended!));
    }

    private async Task FollowAsync(RedisLease lease, Task<bool> answer, Task? earlier)
    {
        // Yields, because it begins under the gate. A failure was logged, counted and swept before the answer got it.
        await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        if (answer is { IsCompletedSuccessfully: true, Result: false })
            logger.LostBeforeRelease(lease.Name, lease.LeaseId);
        if (earlier is not null)
            await earlier.ConfigureAwait(false);

        lock (_gate)
        {
            _count--;
            if (--CollectionsMarshal.GetValueRefOrNullRef(_open, lease.Name).Count == 0)
                _open.Remove(lease.Name);
        }
    }
}

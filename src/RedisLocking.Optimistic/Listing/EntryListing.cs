using System.Collections.Concurrent;
using RedisLocking.Administration;
using RedisLocking.Connections;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;

namespace RedisLocking.Optimistic.Listing;

/// <summary>Lists entries by using a sorted index of their keys in Redis. If the index doesn't exist, it's built first.</summary>
internal sealed class EntryListing(StoreCallDispatcher calls, KeyScan scan, StoreKeys keys, ClusterDetection cluster)
{
    // A build restarts after a failover, and if the index is removed in the meantime.
    private const int MaxBuilds = 20;

    private const int AllSlots = -1;

    // The index builds in progress, which concurrent callers share. The key is the hash slot in a Cluster, and AllSlots otherwise.
    private readonly ConcurrentDictionary<int, Lazy<Task>> _builds = new();

    /// <exception cref="StoreUnavailableException">Redis did not respond, or the index was removed repeatedly.</exception>
    public async ValueTask<RangeReply> ReadAsync(RangeRequest request, CancellationToken cancellationToken)
    {
        var rangeKey = keys.GetRangeKey(request.Range);
        var buildCount = 0;
        while (buildCount < MaxBuilds)
        {
            var reply = await calls.RunAsync(new ListCall(request, keys, rangeKey), cancellationToken).ConfigureAwait(false);
            var outcome = ListCall.ReadOutcome(reply);
            if (outcome == ListOutcome.Page)
                return ListCall.ReadPage(reply);

            // ListOutcome.Retry needs no build, so it doesn't count toward the limit.
            if (outcome == ListOutcome.NoIndex)
            {
                buildCount++;
                await GetOrStartBuildAsync(rangeKey).WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }

        throw CreateInterruptedException(rangeKey);
    }

    private Task GetOrStartBuildAsync(StoreKey rangeKey)
    {
        var slot = cluster.IsKnownToBeCluster ? rangeKey.Slot : AllSlots;
        var build = _builds.GetOrAdd(slot, _ => new Lazy<Task>(() => BuildAsync(rangeKey, slot)));
        return build.Value;
    }

    private async Task BuildAsync(StoreKey rangeKey, int slot)
    {
        try
        {
            for (var attempt = 0; attempt < MaxBuilds; attempt++)
            {
                var builder = new IndexBuilder(calls, scan, keys, rangeKey, slot == AllSlots ? null : slot);
                var isComplete = await builder.TryBuildAsync().ConfigureAwait(false);
                if (isComplete)
                    return;
            }

            throw CreateInterruptedException(rangeKey);
        }
        finally
        {
            _builds.TryRemove(slot, out _);
        }
    }

    private static StoreUnavailableException CreateInterruptedException(StoreKey rangeKey) => new(
        rangeKey.Name,
        "building the key index was repeatedly interrupted, for example by a failover. Try again, and check that no other client deletes keys of the store",
        mayHaveHappened: false);
}

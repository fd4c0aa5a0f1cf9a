using RedisLocking.Administration;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Listing;

/// <summary>Runs one attempt to build an index, by scanning the keys and passing them to <c>build.lua</c>. Each call of that script is a step.</summary>
/// <param name="calls">The object that sends the calls.</param>
/// <param name="scan">The object that scans the keys.</param>
/// <param name="keys">The key names.</param>
/// <param name="rangeKey">The key of the range that is to be listed.</param>
/// <param name="slot">The hash slot of the index, or null if the server has no slots.</param>
internal sealed class IndexBuilder(StoreCallDispatcher calls, KeyScan scan, StoreKeys keys, StoreKey rangeKey, int? slot)
{
    // Redis serves no other client while a script runs. Processing this many keys takes about a millisecond.
    private const int MaxKeysPerStep = 250;

    private readonly StoreKey _progressKey = keys.GetBuildProgressKey(rangeKey, Guid.NewGuid().ToString("N"));
    private int _stepCount;
    private long _buildId;

    /// <summary>Builds the index. Returns false if the build must be restarted.</summary>
    /// <exception cref="StoreUnavailableException">Redis did not respond, or rejected a command.</exception>
    public async Task<bool> TryBuildAsync()
    {
        var outcome = await RunStepAsync([], isLast: false).ConfigureAwait(false);
        var firstCursor = slot is { } slotNumber ? new ScanCursor(SlotSet.Create(slotNumber)) : ScanCursor.First;
        var cursor = firstCursor;
        var isSecondScan = false;
        while (outcome == BuildOutcome.Continue)
        {
            var (found, next, mayHideShards) = await ScanPageAsync(cursor).ConfigureAwait(false);

            // If one endpoint hides multiple shards, an undetected failover can make the scan miss keys, which would then never be indexed.
            // In that case, start a second scan when the first one completes.
            var needsSecondScan = next is null && mayHideShards && !isSecondScan;
            if (needsSecondScan)
            {
                next = firstCursor;
                isSecondScan = true;
            }

            var keysInSlot = found.Select(StoreKeys.FromScannedKey).Where(key => slot is null || key.Slot == slot);
            outcome = await AddToIndexAsync(keysInSlot, isLastPage: next is null).ConfigureAwait(false);
            cursor = next ?? cursor;
        }

        return outcome == BuildOutcome.Complete;
    }

    // An empty page is also sent as a step, because only a step can report that the scan is complete.
    private async Task<BuildOutcome> AddToIndexAsync(IEnumerable<StoreKey> pageKeys, bool isLastPage)
    {
        var batches = new Queue<StoreKey[]>(pageKeys.Chunk(MaxKeysPerStep).DefaultIfEmpty([]));
        var outcome = BuildOutcome.Continue;
        while (outcome == BuildOutcome.Continue && batches.TryDequeue(out var batch))
            outcome = await RunStepAsync(batch, isLast: isLastPage && batches.Count == 0).ConfigureAwait(false);
        return outcome;
    }

    private async Task<ScanPage> ScanPageAsync(ScanCursor cursor)
    {
        try
        {
            return await scan.GetPageAsync(keys.ScanPattern, cursor, ILockAdministration.MaxPageSize).ConfigureAwait(false);
        }
        catch (StoreFailure failure)
        {
            throw new StoreUnavailableException(rangeKey.Name, failure.Message, mayHaveHappened: false, failure);
        }
    }

    private async Task<BuildOutcome> RunStepAsync(StoreKey[] found, bool isLast)
    {
        _stepCount++;
        var call = new IndexBuildCall([rangeKey, _progressKey, .. found], _stepCount, _buildId, isLast);
        var reply = await calls.RunAsync(call, CancellationToken.None).ConfigureAwait(false);
        var outcome = (BuildOutcome)reply.ReadNumber();
        if (outcome == BuildOutcome.Continue)
            _buildId = reply.ReadNumber();
        return outcome;
    }
}

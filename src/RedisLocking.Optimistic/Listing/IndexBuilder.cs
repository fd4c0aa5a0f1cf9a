using RedisLocking.Administration;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Listing;

/// <summary>Runs one attempt to build an index, by scanning the keys and passing them to <c>build.lua</c>.</summary>
/// <param name="calls">The object that sends the calls.</param>
/// <param name="scan">The object that scans the keys.</param>
/// <param name="keys">The key names.</param>
/// <param name="rangeKey">The key of the range that is to be listed.</param>
/// <param name="slot">The hash slot of the index, or null if the server has no slots.</param>
internal sealed class IndexBuilder(StoreCallDispatcher calls, KeyScan scan, StoreKeys keys, StoreKey rangeKey, int? slot)
{
    // Redis serves no other client while a script runs. Processing this many keys takes about a millisecond.
    private const int KeysPerStep = 250;

    private readonly StoreKey _progress = keys.GetBuildProgressKey(rangeKey, Guid.NewGuid().ToString("N"));
    private int _steps;
    private long _buildId;

    /// <summary>Builds the index. Returns false if the build must be restarted.</summary>
    /// <exception cref="StoreUnavailableException">Redis did not respond, or rejected a command.</exception>
    public async Task<bool> TryBuildAsync()
    {
        var outcome = await RunStepAsync([], isLast: false).ConfigureAwait(false);
        var first = slot is { } slotNumber ? new ScanCursor(SlotSet.Create(slotNumber)) : ScanCursor.First;
        var cursor = first;
        var isSecondScan = false;
        while (outcome == BuildOutcome.Continue)
        {
            var (found, next, mayHideShards) = await ScanPageAsync(cursor).ConfigureAwait(false);

            // A failover behind a proxy endpoint can make one scan miss keys, and the index would then lack them permanently, so scan
            // twice.
            if (next is null && mayHideShards && !isSecondScan)
            {
                next = first;
                isSecondScan = true;
            }

            var keysInSlot = found.Select(StoreKeys.FromScannedKey).Where(key => slot is null || key.Slot == slot);
            var batches = new Queue<StoreKey[]>(keysInSlot.Chunk(KeysPerStep).DefaultIfEmpty([]));
            while (outcome == BuildOutcome.Continue && batches.TryDequeue(out var batch))
                outcome = await RunStepAsync(batch, isLast: next is null && batches.Count == 0).ConfigureAwait(false);
            cursor = next ?? cursor;
        }

        return outcome == BuildOutcome.Complete;
    }

    private async Task<ScanPage> ScanPageAsync(ScanCursor cursor)
    {
        try
        {
            return await scan.GetPageAsync(keys.Pattern, cursor, ILockAdministration.MaxPageSize).ConfigureAwait(false);
        }
        catch (StoreFailure failure)
        {
            throw new StoreUnavailableException(rangeKey.Name, failure.Message, mayHaveHappened: false, failure);
        }
    }

    private async Task<BuildOutcome> RunStepAsync(StoreKey[] found, bool isLast)
    {
        _steps++;
        var call = new IndexBuildCall([rangeKey, _progress, .. found], _steps, _buildId, isLast);
        var reply = await calls.RunAsync(call, CancellationToken.None).ConfigureAwait(false);
        var outcome = (BuildOutcome)reply.ReadNumber();
        if (outcome == BuildOutcome.Continue)
            _buildId = reply.ReadNumber();
        return outcome;
    }
}

using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.HoldOffs;

/// <summary>
/// Starts or skips the restart hold-off in all hash slots. The hold-off (<see cref="RedisLockOptions.RestartHoldOff"/>) is the time during which a
/// server grants no locks after it was started, flushed or promoted. In a Cluster, each slot tracks its hold-off in separate keys, because a script
/// can't access other slots. Without this class, each slot would start its hold-off when it's first used, possibly days after the failover.
/// </summary>
/// <remarks>
/// When one slot rejects an acquisition because of its hold-off, this class makes a pass over all slots and starts the hold-off in those that need
/// it. This is only an optimization: a slot that is missed starts its hold-off on first use. To share the work between processes, the slots are
/// divided into blocks. Each process tries the first and last slot of a block, and only a process that starts the hold-off in one of them continues
/// with the rest of that block.
/// </remarks>
internal sealed class HoldOff(TimeSpan duration, ScriptRunner runner, TimeSpan operationDeadline)
{
    private const int BlockSize = 64;

    // The calls for this many blocks keep a server busy for about 10 ms, which delays other calls.
    private const int MaxConcurrentBlocks = 4;

    // The minimum time between two passes over the slots. Without it, resharding would cause continuous passes, because it keeps starting new hold-offs.
    private static readonly TimeSpan MinPassInterval = TimeSpan.FromSeconds(1);

    private readonly ServerScript _firstUseScript = ServerScript.LoadGranting(duration, "HoldOffs/firstuse.lua");
    private readonly ServerScript _startScript = ServerScript.LoadGranting(duration, "HoldOffs/begin.lua");
    private readonly Lock _gate = new();

    /// <summary>
    /// The time at which this process last finished a pass over the slots. It's null before the first pass, and <see cref="TimeSpan.MaxValue"/>
    /// during a pass, which prevents another one from starting.
    /// </summary>
    private TimeSpan? _lastPassEndedAt;

    /// <summary>Lets an unused server grant locks immediately.</summary>
    /// <exception cref="StoreFailure">The server didn't respond.</exception>
    public async Task InitializeAsync(CancellationToken cancellationToken)
    {
        var opening = runner.OpenAsync(runner.Clock.Now + operationDeadline).AsTask();
        await opening.WaitAsync(cancellationToken).ConfigureAwait(false);
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentBlocks * BlockSize, CancellationToken = cancellationToken };
        var slotCount = runner.IsCluster() ? HashSlot.Count : 1;
        await Parallel.ForAsync(0, slotCount, options, InitializeSlotAsync).ConfigureAwait(false);

        async ValueTask InitializeSlotAsync(int slot, CancellationToken loopCancellationToken) =>
            await RunAsync(_firstUseScript, slot).WaitAsync(loopCancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Called when a Cluster slot has rejected an acquisition because its hold-off lasts for another <paramref name="remaining"/>. Starts a pass over
    /// all slots, unless one is running, has just finished, or has finished since that hold-off started.
    /// </summary>
    public void OnRejected(TimeSpan remaining)
    {
        var now = runner.Clock.Now;
        lock (_gate)
        {
            var holdOffStartedAt = now - (duration - remaining);
            var isCoveredByLastPass = holdOffStartedAt <= _lastPassEndedAt;
            var isLastPassRecent = now - MinPassInterval <= _lastPassEndedAt;
            if (isCoveredByLastPass || isLastPassRecent)
                return;
            _lastPassEndedAt = TimeSpan.MaxValue;
        }

        _ = StartInAllSlotsAsync();
    }

    private async Task StartInAllSlotsAsync()
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentBlocks };
        await Parallel.ForAsync(0, HashSlot.Count / BlockSize, options, (block, _) => StartInBlockAsync(block)).ConfigureAwait(false);
        lock (_gate)
            _lastPassEndedAt = runner.Clock.Now;
    }

    private async ValueTask StartInBlockAsync(int block)
    {
        var first = block * BlockSize;
        var last = first + BlockSize - 1;
        var started = await Task.WhenAll(TryStartInSlotAsync(first), TryStartInSlotAsync(last)).ConfigureAwait(false);
        if (!started.Contains(value: true))
            return;

        var innerSlots = Enumerable.Range(first + 1, BlockSize - 2);
        await Task.WhenAll(innerSlots.Select(TryStartInSlotAsync)).ConfigureAwait(false);
    }

    /// <summary>Starts the hold-off in a slot if it needs one, and returns whether this call started it.</summary>
    private async Task<bool> TryStartInSlotAsync(int slot)
    {
        try
        {
            var reply = await RunAsync(_startScript, slot).ConfigureAwait(false);
            return reply == 1;
        }
        catch (StoreFailure)
        {
            // A slot that is missed starts its hold-off on first use.
            return false;
        }
    }

    private async Task<int> RunAsync(ServerScript script, int slot)
    {
        var deadline = runner.Clock.Now + operationDeadline;
        var reply = await runner.RunAsync(script, GetKeys, arguments: [], deadline).ConfigureAwait(false);
        return (int)reply;

        RedisKey[] GetKeys(bool isCluster) => [runner.Keys.GetSlotCounter(slot, isCluster)];
    }
}

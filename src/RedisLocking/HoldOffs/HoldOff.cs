using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.HoldOffs;

/// <summary>
/// Writes the markers for <see cref="RedisLockOptions.RestartHoldOff"/> in all hash slots. In a Cluster, each slot has separate markers, because a
/// script can't access other slots. Without this class, each slot would start its hold-off when it's first used, possibly days after the failover.
/// </summary>
/// <remarks>
/// The first rejection starts the hold-off in all slots that need it. This is only an optimization: a slot that is missed starts its hold-off on
/// first use. To share the work between processes, each process calls the first and last slot of a block, and only a process that starts the hold-off
/// in one of them processes the rest of that block.
/// </remarks>
internal sealed class HoldOff(TimeSpan duration, ScriptRunner runner, TimeSpan operationDeadline)
{
    private const int BlockSize = 64;

    // The calls for this many blocks keep a server busy for about 10 ms, which delays other calls.
    private const int MaxConcurrentBlocks = 4;

    // The minimum time between two passes over the slots, because resharding starts one new hold-off after another.
    private static readonly TimeSpan MinPassInterval = TimeSpan.FromSeconds(1);

    private readonly RedisScript _firstUse = RedisScript.LoadGranting(duration, "HoldOffs/firstuse.lua");
    private readonly RedisScript _begin = RedisScript.LoadGranting(duration, "HoldOffs/begin.lua");
    private readonly Lock _gate = new();

    /// <summary>The time at which this process last finished a pass over the slots, or <see cref="TimeSpan.MaxValue"/> during a pass.</summary>
    private TimeSpan? _lastPassEndedAt;

    /// <summary>Lets an unused server grant locks immediately.</summary>
    /// <exception cref="StoreFailure">The server didn't respond.</exception>
    public async Task InitializeAsync(CancellationToken cancellationToken)
    {
        await runner.OpenAsync(runner.Clock.Now + operationDeadline).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentBlocks * BlockSize, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, runner.IsCluster() ? HashSlot.Count : 1, options, async (slot, stopped) =>
            await MarkAsync(slot).WaitAsync(stopped).ConfigureAwait(false)).ConfigureAwait(false);
    }

    /// <summary>Called when a Cluster slot has rejected an acquisition because <paramref name="remaining"/> of its hold-off remains.</summary>
    public void OnRejected(TimeSpan remaining)
    {
        var now = runner.Clock.Now;
        lock (_gate)
        {
            var holdOffStartedAt = now - (duration - remaining);
            if (holdOffStartedAt <= _lastPassEndedAt || now - MinPassInterval <= _lastPassEndedAt)
                return;
            _lastPassEndedAt = TimeSpan.MaxValue;
        }

        _ = StartInAllSlotsAsync();
    }

    // Among thousands of calls, StackExchange.Redis 2.8 can fail to write one. Unlike a broken connection, that doesn't indicate a
    // server problem, so retry once.
    private async Task MarkAsync(int slot)
    {
        try
        {
            await RunAsync(_firstUse, slot).ConfigureAwait(false);
        }
        catch (StoreFailure failure) when (failure.InnerException is RedisConnectionException { FailureType: ConnectionFailureType.InternalFailure })
        {
            await RunAsync(_firstUse, slot).ConfigureAwait(false);
        }
    }

    private async Task StartInAllSlotsAsync()
    {
        await Parallel.ForAsync(0, HashSlot.Count / BlockSize, new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentBlocks }, async (block, _) =>
        {
            var first = block * BlockSize;
            var started = await Task.WhenAll(BeginAsync(first), BeginAsync(first + BlockSize - 1)).ConfigureAwait(false);
            if (started.Contains(value: true))
                await Task.WhenAll(Enumerable.Range(first + 1, BlockSize - 2).Select(BeginAsync)).ConfigureAwait(false);
        }).ConfigureAwait(false);
        lock (_gate)
            _lastPassEndedAt = runner.Clock.Now;
    }

    /// <summary>Starts the hold-off in a slot if it needs one, and returns whether this call started it.</summary>
    private async Task<bool> BeginAsync(int slot)
    {
        try
        {
            return await RunAsync(_begin, slot).ConfigureAwait(false) == 1;
        }
        catch (StoreFailure)
        {
            return false;
        }
    }

    private async Task<int> RunAsync(RedisScript script, int slot)
    {
        var deadline = runner.Clock.Now + operationDeadline;
        return (int)await runner.RunAsync(script, cluster => [runner.Keys.GetSlotCounter(slot, cluster)], [], deadline).ConfigureAwait(false);
    }
}

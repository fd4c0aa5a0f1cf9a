using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.HoldOffs;

/// <summary>
/// Writes the marks of <see cref="RedisLockOptions.RestartHoldOff"/> in all hash slots. In a Cluster each slot has its own, because a
/// script sees no other. Each slot would therefore begin its wait when it is first used, maybe days after the failover.
/// </summary>
/// <remarks>
/// The first refusal begins the wait in all slots that need it. This only saves time: a slot that is missed waits at its first use.
/// Processes share the work. The first and the last slot of a block are asked, and the process that begins the wait there does
/// the rest of the block.
/// </remarks>
internal sealed class HoldOff(TimeSpan length, ScriptRunner runner, TimeSpan operationDeadline)
{
    private const int BlockSize = 64;

    // Their calls keep a server busy for about 10 ms, and other calls wait behind them.
    private const int BlocksAtOnce = 4;

    // Resharding brings one new wait after the other.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly RedisScript _firstUse = RedisScript.LoadGranting(length, "HoldOffs/firstuse.lua");
    private readonly RedisScript _begin = RedisScript.LoadGranting(length, "HoldOffs/begin.lua");
    private readonly Lock _gate = new();

    /// <summary>When this process last ended going through the slots. The greatest value while it does.</summary>
    private TimeSpan? _spreadUntil;

    /// <summary>Lets an unused server grant at once.</summary>
    /// <exception cref="StoreFailure">The server did not answer.</exception>
    public async Task InitializeAsync(CancellationToken cancellationToken)
    {
        await runner.OpenAsync(runner.Clock.Now + operationDeadline).AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
        var options = new ParallelOptions { MaxDegreeOfParallelism = BlocksAtOnce * BlockSize, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, runner.IsCluster() ? HashSlot.Count : 1, options, async (slot, stopped) =>
            await MarkAsync(slot).WaitAsync(stopped).ConfigureAwait(false)).ConfigureAwait(false);
    }

    /// <summary>Called when a slot of a Cluster has refused a grant, for this remaining time.</summary>
    public void OnRefused(TimeSpan left)
    {
        var now = runner.Clock.Now;
        lock (_gate)
        {
            if (now - (length - left) <= _spreadUntil || now - Pause <= _spreadUntil)
                return;
            _spreadUntil = TimeSpan.MaxValue;
        }

        _ = SpreadAsync();
    }

    // Among thousands of calls, StackExchange.Redis 2.8 can fail to write one. That says nothing about the server, unlike a broken connection.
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

    private async Task SpreadAsync()
    {
        await Parallel.ForAsync(0, HashSlot.Count / BlockSize, new ParallelOptions { MaxDegreeOfParallelism = BlocksAtOnce }, async (block, _) =>
        {
            var first = block * BlockSize;
            if ((await Task.WhenAll(BeginAsync(first), BeginAsync(first + BlockSize - 1)).ConfigureAwait(false)).Contains(value: true))
                await Task.WhenAll(Enumerable.Range(first + 1, BlockSize - 2).Select(BeginAsync)).ConfigureAwait(false);
        }).ConfigureAwait(false);
        lock (_gate)
            _spreadUntil = runner.Clock.Now;
    }

    /// <summary>Returns whether this call has begun the wait of the slot.</summary>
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

    private async Task<int> RunAsync(RedisScript script, int slot) =>
        (int)await runner.RunAsync(script, cluster => [runner.Keys.TokenOfSlot(slot, cluster)], [], runner.Clock.Now + operationDeadline).ConfigureAwait(false);
}

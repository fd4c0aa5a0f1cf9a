using System.Globalization;

namespace RedisLocking.TestWorker;

/// <summary>
/// Runs tasks that repeatedly acquire locks based on a seed. Each lease prints <c>began ID KIND TOKEN ASKED FROM</c>, followed by <c>ended ID
/// UNTIL</c> or <c>lost ID</c>. When all tasks have completed, <c>looped</c> is printed.
/// </summary>
/// <remarks>
/// Timestamps come from the monotonic clock that all processes on a machine share. FROM and UNTIL are within the lease: FROM is read after the
/// acquisition, and UNTIL is read before the final check of the lease.
/// </remarks>
internal sealed class LockLoop(RedisLockProvider locks, Action<string> write, TimeSpan hold, TimeSpan ttl)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);

    private int _sequence;

    private static long Now => TimeProvider.System.GetTimestamp();

    /// <summary>Runs the tasks.</summary>
    /// <param name="target">The locks to acquire: rw:NAME, semaphore:NAME:N, or allof:A:B. Odd-numbered tasks specify B before A.</param>
    /// <param name="seed">The random seed of the first task.</param>
    /// <param name="tasks">The number of concurrent tasks.</param>
    /// <param name="duration">How long the tasks keep starting new iterations.</param>
    public async Task RunAsync(string target, int seed, int tasks, TimeSpan duration)
    {
        var started = Now;
        await Task.WhenAll(Enumerable.Range(0, tasks).Select(task => Task.Run(async () =>
        {
            var random = new Random(seed + task);
            while (TimeProvider.System.GetElapsedTime(started) < duration)
                await RunOnceAsync(target.Split(':'), task, random);
        })));
        write("looped");
    }

    private async Task RunOnceAsync(string[] target, int task, Random random)
    {
        try
        {
            switch (target)
            {
                case ["rw", var name]:
                    await ReadOrWriteAsync(name, random);
                    break;
                case ["semaphore", var name, var permits]:
                    await HoldAsync("permit", WorkerLocks.Create(locks, "semaphore:" + permits, name, ttl), random);
                    break;
                case ["allof", var first, var last]:
                    await HoldAsync("both", task % 2 == 0 ? locks.AllOf(first, last) : locks.AllOf(last, first), random);
                    break;
                default:
                    throw new InvalidOperationException($"'{string.Join(':', target)}' is not a valid loop target.");
            }
        }
        catch (LockLostException)
        {
            // The machine stalled for longer than the TTL. The lease has been reported as lost.
        }
        catch (Exception failure)
        {
            write($"failed {failure.Message}");
            throw;
        }
    }

    private async Task ReadOrWriteAsync(string name, Random random)
    {
        var isWriter = random.Next(4) == 0;
        var requestedAt = Now;
        await using var lease = await WorkerLocks.Create(locks, isWriter ? "write" : "read", name, ttl).AcquireAsync(MaxWait);
        await HoldAsync(isWriter ? "write" : "read", lease, requestedAt, random);
        if (random.Next(8) != 0)
            return;

        requestedAt = Now;
        await using var convertedLease = isWriter ? await lease.DowngradeAsync() : await lease.TryUpgradeAsync(hold);
        if (convertedLease is not null)
            await HoldAsync(isWriter ? "read" : "write", convertedLease, requestedAt, random);
    }

    private async Task HoldAsync(string kind, IDistributedLock distributedLock, Random random)
    {
        var requestedAt = Now;
        await using var lease = await distributedLock.AcquireAsync(MaxWait);
        await HoldAsync(kind, lease, requestedAt, random);
    }

    private async Task HoldAsync(string kind, ILockLease lease, long requestedAt, Random random)
    {
        var from = Now;
        var id = Interlocked.Increment(ref _sequence);
        write(string.Create(CultureInfo.InvariantCulture, $"began {id} {kind} {lease.FencingToken} {requestedAt} {from}"));
        await Task.Delay(random.NextDouble() * 2 * hold);
        var until = Now;
        try
        {
            lease.ThrowIfLost();
        }
        catch (LockLostException)
        {
            write(string.Create(CultureInfo.InvariantCulture, $"lost {id}"));
            throw;
        }

        write(string.Create(CultureInfo.InvariantCulture, $"ended {id} {until}"));
    }
}

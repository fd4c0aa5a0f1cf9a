using System.Collections.Concurrent;

namespace RedisLocking.TestWorker;

/// <summary>Acquires locks and reports the results.</summary>
internal sealed class Worker(TextWriter output)
{
    private readonly ConcurrentQueue<ILockLease> _leases = [];

    /// <summary>Gets the oldest lease that hasn't been released.</summary>
    public ILockLease Lease => _leases.TryPeek(out var lease) ? lease : throw new InvalidOperationException("Nothing is held.");

    /// <summary>Starts an acquisition in the background. The result is printed when it's available.</summary>
    public void Acquire(IDistributedLock distributedLock, TimeSpan wait) => _ = AcquireAndReportAsync(() => distributedLock.TryAcquireAsync(wait));

    /// <summary>Starts a campaign for leadership in the background, without a timeout.</summary>
    public void Campaign(IElection election, string value) => _ = AcquireAndReportAsync(async () => await election.CampaignAsync(value));

    /// <summary>Releases all current leases.</summary>
    public async Task ReleaseAsync()
    {
        if (_leases.IsEmpty)
            throw new InvalidOperationException("There is nothing to release.");
        for (var left = _leases.Count; left > 0 && _leases.TryDequeue(out var lease); left--)
        {
            var wasHeld = await lease.ReleaseAsync();
            Write(wasHeld ? "released true" : "released false");
        }
    }

    public void Write(string line)
    {
        // Flush each line, because the test is waiting to read it.
        lock (output)
        {
            output.WriteLine(line);
            output.Flush();
        }
    }

    private async Task AcquireAndReportAsync(Func<ValueTask<ILockLease?>> acquire)
    {
        try
        {
            var lease = await acquire();
            if (lease is null)
            {
                Write("refused");
                return;
            }

            _leases.Enqueue(lease);
            Write($"granted {lease.FencingToken}");
            lease.Lost.Register(() => Write("lost"));
        }
        catch (LockUnavailableException)
        {
            Write("unavailable");
        }
        catch (LockLostException)
        {
            Write("lost"); // The session was lost during the acquisition.
        }
    }
}

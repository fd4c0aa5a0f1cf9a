using System.Runtime.CompilerServices;
using RedisLocking.Cli.Backends;
using RedisLocking.Core.Locks;

namespace RedisLocking.Cli.Redis;

/// <summary>Accesses locks directly in Redis, through the library.</summary>
internal sealed class RedisBackend(RedisLockOptions options, TimeProvider clock) : ILockBackend
{
    private const int MostLost = 10;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly RedisLockProvider _locks = new(options, clock);

    public IJobBackend Jobs => new RedisJobs(_locks);

    public async Task<GrantedLease?> AcquireAsync(LockRequest request, CancellationToken cancellationToken)
    {
        var began = clock.GetTimestamp();
        bool TimeIsLeft() => request.Wait < TimeSpan.Zero || clock.GetElapsedTime(began) < request.Wait;

        // The first attempt doesn't wait. If Redis doesn't respond to it, the command fails immediately, because the address might be wrong.
        var left = TimeSpan.Zero;
        var lost = 0;
        for (var isFirst = true; isFirst || TimeIsLeft(); isFirst = false)
        {
            try
            {
                if (await AcquireOnceAsync(request, left, cancellationToken).ConfigureAwait(false) is { } grant)
                    return grant;
            }
            catch (LockLostException) when (lost + 1 < MostLost)
            {
                // On an overloaded machine, a lease from a handoff can expire before it's used. Nothing has run under it, so it's safe to retry.
                lost++;
            }
            catch (LockUnavailableException) when (!isFirst && TimeIsLeft())
            {
                // Redis responded when the wait started, so this is a restart or a failover.
                await Task.Delay(Pause, clock, cancellationToken).ConfigureAwait(false);
                if (!TimeIsLeft())
                    throw;
            }

            left = request.Wait < TimeSpan.Zero ? Timeout.InfiniteTimeSpan : request.Wait - clock.GetElapsedTime(began);
        }

        return null;
    }

    public Task<bool> RenewAsync(string handle, CancellationToken cancellationToken) => Attach(handle).RenewAsync(cancellationToken).AsTask();

    public async Task<LeaseSeen?> FindAsync(string handle, CancellationToken cancellationToken)
    {
        var lease = Attach(handle);
        return await lease.CheckAsync(cancellationToken).ConfigureAwait(false) is { } left
            ? new LeaseSeen(lease.Name.Value, lease.Owner, lease.FencingToken.Value, left.TotalSeconds)
            : null;
    }

    public Task<bool> ReleaseAsync(string handle, CancellationToken cancellationToken) => Attach(handle).ReleaseAsync(cancellationToken).AsTask();

    public async IAsyncEnumerable<LockSeen> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var one in _locks.Administration.ListAllAsync(prefix, cancellationToken).ConfigureAwait(false))
            yield return Seen.Lock(one);
    }

    public async Task<IReadOnlyList<WaitSeen>> ListWaitsAsync(string prefix, CancellationToken cancellationToken)
    {
        var waits = await _locks.Administration.ListWaitsAsync(cancellationToken).ConfigureAwait(false);
        return [.. waits.Where(wait => wait.Name.Value.StartsWith(prefix, StringComparison.Ordinal)).Select(Seen.Wait)];
    }

    public IAsyncEnumerable<EventSeen> WatchAsync(string prefix, TimeSpan interval, CancellationToken cancellationToken) =>
        new LockDifferences(cancel => ListAsync(prefix, cancel), clock).EveryAsync(interval, cancellationToken);

    public async Task<LockSeen?> FindLockAsync(LockName name, CancellationToken cancellationToken) =>
        await _locks.Administration.FindAsync(name, cancellationToken).ConfigureAwait(false) is { } found ? Seen.Lock(found) : null;

    public async Task<LockBroken?> BreakAsync(LockName name, string? leaseId, CancellationToken cancellationToken)
    {
        var breaking = leaseId is null
            ? _locks.Administration.ForceReleaseAsync(name, cancellationToken)
            : _locks.Administration.ForceReleaseFromAsync(name, leaseId, cancellationToken);
        return await breaking.ConfigureAwait(false) is { } forced
            ? new LockBroken(forced.Name.Value, forced.FencingToken.Value, [.. forced.Holders.Select(Seen.Holder)])
            : null;
    }

    public ValueTask DisposeAsync() => _locks.DisposeAsync();

    private async Task<GrantedLease?> AcquireOnceAsync(LockRequest request, TimeSpan wait, CancellationToken cancellationToken)
    {
        // Without a wait, the TTL starts at about the time of the request. The attempt also loads the code that a later acquisition with a wait needs.
        var sending = clock.GetTimestamp();
        if (wait == TimeSpan.Zero && request.Kind != RequestKind.Leader)
        {
            var handle = await LockOf(request).TryAcquireDetachedAsync(wait, cancellationToken).ConfigureAwait(false);
            return handle is null ? null : GrantOf(request, handle, sending);
        }

        var lease = request.Kind == RequestKind.Leader
            ? await _locks.Election(request.Name, OptionsOf(request)).TryCampaignAsync(request.Value!, wait, cancellationToken).ConfigureAwait(false)
            : await LockOf(request).TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false);
        if (lease is null)
            return null;
        await using (lease.ConfigureAwait(false))
        {
            // A normal release would keep the lock for its minimum hold time, although nothing has run.
            if (cancellationToken.IsCancellationRequested)
            {
                await LockLease.GiveBackAsync(lease).ConfigureAwait(false);
                throw new OperationCanceledException(cancellationToken);
            }

            sending = clock.GetTimestamp();
            return GrantOf(request, await lease.DetachAsync(cancellationToken: CancellationToken.None).ConfigureAwait(false), sending);
        }
    }

    private GrantedLease GrantOf(LockRequest request, LeaseHandle handle, long sending) =>
        new(handle.Value, request.Name, _locks.Attach(handle).FencingToken.Value, request.Ttl, sending);

    private IDistributedLock LockOf(LockRequest request) => request.Kind switch
    {
        RequestKind.Read => _locks.ReadLock(request.Name, OptionsOf(request)),
        RequestKind.Write => _locks.WriteLock(request.Name, OptionsOf(request)),
        RequestKind.Permit => _locks.Semaphore(request.Name, request.Permits, OptionsOf(request)),
        _ => _locks.Mutex(request.Name, OptionsOf(request)),
    };

    private static LeaseOptions OptionsOf(LockRequest request) =>
        new() { Ttl = request.Ttl, Owner = request.Owner, MinHold = request.MinHold > TimeSpan.Zero ? request.MinHold : null };

    private IDetachedLease Attach(string handle) => _locks.Attach(new LeaseHandle(handle));
}

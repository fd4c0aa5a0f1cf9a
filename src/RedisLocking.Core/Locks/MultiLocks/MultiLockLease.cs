using RedisLocking.Core.Locks.DetachedLeases;

namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>
/// Combines leases that were acquired together. The combined lease is lost as soon as any part is lost, and releasing it releases all
/// parts.
/// </summary>
/// <remarks>
/// A part is <em>replaced</em> if it was upgraded, downgraded or detached. <em>Detaching</em> converts a lease into one that isn't owned by this process
/// and is accessed through a handle.
/// </remarks>
internal sealed class MultiLockLease : ILockLease, IBackgroundReleasable, IReplaceableLease
{
    private readonly ILockLease[] _parts;
    private readonly int[]? _order;
    private LinkedLossSource? _lost;
    private LinkedLossSource? _lostWithReplacements;
    private bool _isReleased;

    /// <param name="parts">
    /// The leases in the order that the caller specified. The first one provides the name and fencing token of this lease.
    /// </param>
    /// <param name="order">
    /// The indexes of the parts in acquisition order, which is also the release order, or null to use the order of
    /// <paramref name="parts"/>.
    /// </param>
    public MultiLockLease(ILockLease[] parts, int[]? order = null)
    {
        _parts = parts;
        _order = order;
    }

    public IReadOnlyList<ILockLease> Parts => _parts;

    public LockName Name => _parts[0].Name;

    public string LeaseId => _parts[0].LeaseId;

    public FencingToken FencingToken => _parts[0].FencingToken;

    public TimeSpan? Ttl => _parts.Min(static part => part.Ttl);

    public bool ReleasesInBackground => Array.TrueForAll(_parts, static part => part is IBackgroundReleasable { ReleasesInBackground: true });

    public CancellationToken Lost => GetOrCreateLink(ref _lost, static part => part.Lost).Token;

    public bool IsReplaced => Array.Exists(_parts, static part => part is IReplaceableLease { IsReplaced: true });

    public ILockLease Latest => IsReplaced ? new MultiLockLease(Array.ConvertAll(_parts, HeldLeaseExtensions.GetLatest), _order) : this;

    public CancellationToken LostWithReplacements
    {
        get
        {
            var hasReplaceablePart = Array.Exists(_parts, static part => part is IReadWriteLease);
            if (!hasReplaceablePart)
                return Lost;

            return GetOrCreateLink(ref _lostWithReplacements, HeldLeaseExtensions.GetLostWithReplacements).Token;
        }
    }

    public void ThrowIfLost()
    {
        foreach (var part in _parts)
            part.ThrowIfLost();
    }

    // A part that is released again returns the result of its first release, so this class does not need to remember it.
    public ValueTask<bool> ReleaseAsync()
    {
        MarkReleasedAndUnlinkShared();

        // Send all releases before awaiting any reply, so that they share a round trip and one failure doesn't prevent the others.
        var allWereHeld = true;
        List<Task<bool>>? pending = null;
        for (var index = 0; index < _parts.Length; index++)
        {
            var release = GetPartInReleaseOrder(index).ReleaseAsync();
            if (release.IsCompletedSuccessfully)
            {
                allWereHeld &= release.Result;
            }
            else
            {
                pending ??= [];
                pending.Add(release.AsTask());
            }
        }

        return pending is null ? ValueTask.FromResult(allWereHeld) : WaitForReleasesAsync(pending, allWereHeld);
    }

    public ValueTask DisposeAsync()
    {
        MarkReleasedAndUnlinkShared();
        List<Task>? pending = null;
        for (var index = 0; index < _parts.Length; index++)
        {
            var part = GetPartInReleaseOrder(index);
            Task disposal;
            if (part is IBackgroundReleasable { ReleasesInBackground: true })
                disposal = part.DisposeAsync().AsTask();
            else
                disposal = ReleaseIgnoringOutageAsync(part);

            if (!disposal.IsCompletedSuccessfully)
            {
                pending ??= [];
                pending.Add(disposal);
            }
        }

        return pending is null ? ValueTask.CompletedTask : new ValueTask(Task.WhenAll(pending));
    }

    /// <summary>Detaches all leases or none. If one of them cannot be detached, those already detached are released.</summary>
    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default)
    {
        DetachedTtl.ThrowIfOutOfRange(ttl);
        if (_parts.FirstOrDefault(part => part is not IDetachable) is { } other)
            throw new NotSupportedException($"The lease on lock '{other.Name}' is a {other.GetType().Name}, which cannot be detached.");
        return cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<LeaseHandle>(cancellationToken) : DetachAllAsync(ttl, isUnused: false);
    }

    /// <summary>Detaches a lease that no caller has used. After a failure, the locks are released regardless of their minimum hold time.</summary>
    public ValueTask<LeaseHandle> DetachUnusedAsync() => DetachAllAsync(ttl: null, isUnused: true);

    private async ValueTask<LeaseHandle> DetachAllAsync(TimeSpan? ttl, bool isUnused)
    {
        ThrowIfLost();
        var detachTasks = _parts
            .Select(part => ((IDetachable)part).DetachPartAsync(ttl).AsTask())
            .ToArray();
        try
        {
            var detachments = await Task.WhenAll(detachTasks).ConfigureAwait(false);
            return LeaseHandleFormat.Write(Array.ConvertAll(detachments, detachment => detachment.Grant));
        }
        catch (LockException)
        {
            var releases = detachTasks
                .Where(task => task.IsCompletedSuccessfully)
                .Select(task => ReleaseDetachedAsync(task.Result, isUnused));
            await Task.WhenAll(releases).ConfigureAwait(false);
            throw;
        }
    }

    private static async Task ReleaseIgnoringOutageAsync(ILockLease part)
    {
        try
        {
            await part.ReleaseAsync().ConfigureAwait(false);
        }
        catch (LockUnavailableException)
        {
            // The provider releases the lock later, as it does for a single lease.
        }
    }

    private ILockLease GetPartInReleaseOrder(int position) => _parts[_order is null ? position : _order[position]];

    private static async ValueTask<bool> WaitForReleasesAsync(List<Task<bool>> releases, bool allWereHeld)
    {
        var results = await Task.WhenAll(releases).ConfigureAwait(false);
        return results.All(wasHeld => wasHeld) && allWereHeld;
    }

    private static async Task ReleaseDetachedAsync(Detachment detached, bool isUnused)
    {
        try
        {
            if (isUnused && detached.Grant.MinHold is not null)
            {
                // Releasing through the handle would honor the minimum hold time. Only an attached lease can be released as unused.
                var attached = await detached.Lease.HoldAsync().ConfigureAwait(false);
                await LockLease.ReleaseUnusedAsync(attached).ConfigureAwait(false);
            }
            else
            {
                await detached.Lease.ReleaseAsync().ConfigureAwait(false);
            }
        }
        catch (LockException)
        {
            // At the latest, the lease expires after its TTL.
        }
    }

    // This method checks for a release after it publishes the link, and a release checks for a link after it sets the flag. Both writes are
    // memory barriers, so at least one side sees the other.
    private LinkedLossSource GetOrCreateLink(ref LinkedLossSource? link, Func<ILockLease, CancellationToken> getToken)
    {
        if (Volatile.Read(ref link) is { } known)
            return known;

        var created = new LinkedLossSource(_parts, getToken);
        var existing = Interlocked.CompareExchange(ref link, created, null);
        if (existing is not null || Volatile.Read(ref _isReleased))
            created.UnlinkShared();
        return existing ?? created;
    }

    private void MarkReleasedAndUnlinkShared()
    {
        Interlocked.Exchange(ref _isReleased, true);
        Volatile.Read(ref _lost)?.UnlinkShared();
        Volatile.Read(ref _lostWithReplacements)?.UnlinkShared();
    }
}

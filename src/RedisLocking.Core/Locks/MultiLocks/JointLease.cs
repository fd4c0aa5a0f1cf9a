using RedisLocking.Core.Locks.DetachedLeases;

namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>Several leases that were taken together, as one. It is lost as soon as one of them is lost, and releases all of them.</summary>
internal sealed class JointLease : ILockLease, IBackgroundReleasable, IReplaceableLease
{
    private readonly ILockLease[] _parts;
    private readonly int[]? _order;
    private JointLoss? _lost;
    private JointLoss? _lostWithReplacements;
    private bool _isReleased;

    /// <param name="parts">The leases in the order in which the caller named their locks. The first gives this lease its name and its token.</param>
    /// <param name="order">
    /// The order in which the locks were taken, as indices. They are released in the same order. Null if it is the order
    /// of <paramref name="parts"/>.
    /// </param>
    public JointLease(ILockLease[] parts, int[]? order = null)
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

    public CancellationToken Lost => Link(ref _lost, static part => part.Lost).Token;

    public bool IsReplaced => Array.Exists(_parts, static part => part is IReplaceableLease { IsReplaced: true });

    public ILockLease Latest => IsReplaced ? new JointLease(Array.ConvertAll(_parts, HeldLeaseExtensions.Latest), _order) : this;

    public CancellationToken LostWithReplacements => Array.Exists(_parts, static part => part is IReadWriteLease)
        ? Link(ref _lostWithReplacements, HeldLeaseExtensions.LostWithReplacements).Token
        : Lost;

    public void ThrowIfLost()
    {
        foreach (var part in _parts)
            part.ThrowIfLost();
    }

    // A part that is released again returns the result of its first release, so this class does not need to remember it.
    public ValueTask<bool> ReleaseAsync()
    {
        UnlinkShared();

        // All releases are sent before the first answer is awaited. They share a round trip, and a failure of one does
        // not stop the others.
        var allOurs = true;
        List<Task<bool>>? unanswered = null;
        for (var index = 0; index < _parts.Length; index++)
        {
            var release = PartAt(index).ReleaseAsync();
            if (release.IsCompletedSuccessfully)
                allOurs &= release.Result;
            else
                (unanswered ??= []).Add(release.AsTask());
        }

        return unanswered is null ? ValueTask.FromResult(allOurs) : AnsweredAsync(unanswered, allOurs);
    }

    public ValueTask DisposeAsync()
    {
        UnlinkShared();
        List<Task>? unanswered = null;
        for (var index = 0; index < _parts.Length; index++)
        {
            var part = PartAt(index);
            var disposal = part is IBackgroundReleasable { ReleasesInBackground: true } ? part.DisposeAsync().AsTask() : ReleaseQuietlyAsync(part);
            if (!disposal.IsCompletedSuccessfully)
                (unanswered ??= []).Add(disposal);
        }

        return unanswered is null ? ValueTask.CompletedTask : new ValueTask(Task.WhenAll(unanswered));
    }

    /// <summary>Detaches all leases or none. If one of them cannot be detached, those already detached are released.</summary>
    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default)
    {
        DetachedTtl.ThrowIfOutOfRange(ttl);
        if (_parts.FirstOrDefault(part => part is not IDetachable) is { } other)
            throw new NotSupportedException($"The lease of lock '{other.Name}' is a {other.GetType().Name}, which cannot be detached.");
        return cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<LeaseHandle>(cancellationToken) : DetachAllAsync(ttl, isUnused: false);
    }

    /// <summary>Same, for a lease that no caller has got. After a failure, no lock stays taken for its MinHold.</summary>
    public ValueTask<LeaseHandle> DetachUnusedAsync() => DetachAllAsync(ttl: null, isUnused: true);

    private async ValueTask<LeaseHandle> DetachAllAsync(TimeSpan? ttl, bool isUnused)
    {
        ThrowIfLost();
        var parts = _parts.Select(part => ((IDetachable)part).DetachPartAsync(ttl).AsTask()).ToArray();
        try
        {
            return HandleText.Write(Array.ConvertAll(await Task.WhenAll(parts).ConfigureAwait(false), part => part.Grant));
        }
        catch (LockException)
        {
            await Task.WhenAll(parts.Where(part => part.IsCompletedSuccessfully).Select(part => GiveBackAsync(part.Result, isUnused))).ConfigureAwait(false);
            throw;
        }
    }

    private static async Task ReleaseQuietlyAsync(ILockLease part)
    {
        try
        {
            await part.ReleaseAsync().ConfigureAwait(false);
        }
        catch (LockUnavailableException)
        {
            // The provider frees the lock, as it does for a single lease.
        }
    }

    private ILockLease PartAt(int place) => _parts[_order is null ? place : _order[place]];

    private static async ValueTask<bool> AnsweredAsync(List<Task<bool>> releases, bool allOurs) =>
        (await Task.WhenAll(releases).ConfigureAwait(false)).All(ours => ours) && allOurs;

    private static async Task GiveBackAsync(Detachment detached, bool isUnused)
    {
        try
        {
            if (isUnused && detached.Grant.MinHold is not null)
                await LockLease.GiveBackAsync(await detached.Lease.HoldAsync().ConfigureAwait(false)).ConfigureAwait(false);
            else
                await detached.Lease.ReleaseAsync().ConfigureAwait(false);
        }
        catch (LockException)
        {
            // The lease ends by its TTL at the latest.
        }
    }

    // This method checks for a release after it has written the link, and a release checks for a link after it has written the flag, each
    // with a memory barrier. So one of them sees the other.
    private JointLoss Link(ref JointLoss? link, Func<ILockLease, CancellationToken> tokenOf)
    {
        if (Volatile.Read(ref link) is { } known)
            return known;

        var made = new JointLoss(_parts, tokenOf);
        var earlier = Interlocked.CompareExchange(ref link, made, null);
        if (earlier is not null || Volatile.Read(ref _isReleased))
            made.UnlinkShared();
        return earlier ?? made;
    }

    private void UnlinkShared()
    {
        Interlocked.Exchange(ref _isReleased, true);
        Volatile.Read(ref _lost)?.UnlinkShared();
        Volatile.Read(ref _lostWithReplacements)?.UnlinkShared();
    }
}

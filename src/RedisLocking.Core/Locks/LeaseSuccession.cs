using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Core.Locks;

/// <summary>
/// Tracks a chain of leases that replaced each other through upgrades and downgrades. All of them share this object, which references only
/// the latest, so a holder can change its mode any number of times without accumulating memory.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and holders may read its token after the release.")]
internal sealed class LeaseSuccession
{
    private readonly CancellationTokenSource _lost = new();
    private LockLease _latest;

    public LeaseSuccession(LockLease first)
    {
        _latest = first;
        Add(first);
    }

    public LockLease Latest => Volatile.Read(ref _latest);

    /// <summary>Gets a cancellation token that is canceled when any of the leases is lost.</summary>
    /// <remarks>
    /// The latest lease is checked directly, because reading its token detects that it has expired, and because the callback that links the
    /// tokens might not have run yet.
    /// </remarks>
    public CancellationToken Lost
    {
        get
        {
            if (_lost.IsCancellationRequested)
                return _lost.Token;

            var latestLost = Latest.Lost;
            return latestLost.IsCancellationRequested ? latestLost : _lost.Token;
        }
    }

    /// <summary>Makes the lease the latest one, and links its loss to <see cref="Lost"/>.</summary>
    public void Add(LockLease next)
    {
        Volatile.Write(ref _latest, next);
        next.Lost.UnsafeRegister(static lost => ((CancellationTokenSource)lost!).Cancel(), _lost);
    }
}

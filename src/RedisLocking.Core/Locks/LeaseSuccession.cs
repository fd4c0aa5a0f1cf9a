using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Core.Locks;

/// <summary>
/// The leases that have replaced each other by upgrades and downgrades. All of them share this object, and it keeps only the last one. So
/// a holder can change its mode any number of times.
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

    /// <summary>Cancelled when one of the leases is lost.</summary>
    /// <remarks>The latest lease reads its clock. The link to its token is a callback, which may not have run yet.</remarks>
    public CancellationToken Lost => !_lost.IsCancellationRequested && Latest.Lost is { IsCancellationRequested: true } lost ? lost : _lost.Token;

    public void Add(LockLease next)
    {
        Volatile.Write(ref _latest, next);
        next.Lost.UnsafeRegister(static lost => ((CancellationTokenSource)lost!).Cancel(), _lost);
    }
}

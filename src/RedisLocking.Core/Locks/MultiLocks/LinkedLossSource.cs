using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>Provides a cancellation token that is canceled when the token of any part of a <see cref="MultiLockLease"/> is canceled.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and holders may read its token after the release.")]
internal sealed class LinkedLossSource
{
    private readonly CancellationTokenSource _source = new();
    private readonly ILockLease[] _parts;
    private readonly Func<ILockLease, CancellationToken> _getToken;
    private readonly CancellationTokenRegistration[] _links;

    public LinkedLossSource(ILockLease[] parts, Func<ILockLease, CancellationToken> getToken)
    {
        _parts = parts;
        _getToken = getToken;
        _links = new CancellationTokenRegistration[parts.Length];
        for (var index = 0; index < parts.Length; index++)
            _links[index] = getToken(parts[index]).UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), _source);
    }

    public CancellationToken Token
    {
        get
        {
            // Check each part directly, because reading its token detects that it has expired, and because the callback that links the
            // tokens might not have run yet.
            for (var index = 0; index < _parts.Length && !_source.IsCancellationRequested; index++)
            {
                if (_getToken(_parts[index]) is { IsCancellationRequested: true } lost)
                    return lost;
            }

            return _source.Token;
        }
    }

    /// <summary>
    /// Unregisters the callbacks from the parts that are shared with an outer caller. Those leases outlive the combined lease, so their callbacks would
    /// keep the token source alive.
    /// </summary>
    public void UnlinkShared()
    {
        for (var index = 0; index < _parts.Length; index++)
        {
            // If the part is already lost, its callback must still run.
            if (_parts[index] is SharedLease shared && !_getToken(shared).IsCancellationRequested)
                _links[index].Unregister();
        }
    }
}

using System.Diagnostics.CodeAnalysis;
using System.Security.Claims;

namespace RedisLocking.Server.ApiKeys;

/// <summary>Notifies open requests that their API key was removed or lost a permission. It's a feature of each request that has a valid key.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer or wait handle, and requests use it after the key was replaced.")]
internal sealed class KeyRevocation
{
    private readonly CancellationTokenSource _revoked = new();

    /// <summary>Gets a cancellation token that is canceled when the key is revoked.</summary>
    public CancellationToken Token => _revoked.Token;

    public bool IsRevoked => _revoked.IsCancellationRequested;

    /// <summary>Gets the permissions that remain after the revocation, or null if the key was removed or isn't revoked.</summary>
    public ClaimsPrincipal? RemainingAccess { get; private set; }

    public void Revoke(ClaimsPrincipal? remainingAccess)
    {
        RemainingAccess = remainingAccess;
        _revoked.Cancel();
    }
}

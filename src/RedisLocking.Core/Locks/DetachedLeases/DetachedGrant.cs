using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Core.Locks.DetachedLeases;

/// <summary>The part of a handle that describes one lock: the values that identify the detached lease in the store, and its secret.</summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="Kind">The end of its lease ids, as <see cref="KindSuffix"/> defines it.</param>
/// <param name="Owner">The owner label, or null if there is none.</param>
/// <param name="Ttl">The TTL that each renewal sets.</param>
/// <param name="Token">The fencing token of the detached lease.</param>
/// <param name="Secret">128 random bits, which only the handle contains.</param>
/// <param name="MinHold">How long after the time of the token a release keeps the lock. Null if it frees the lock at once.</param>
/// <remarks>
/// Instead of the secret, the store has a <b>verifier</b> as part of the lease id: half of a SHA-256 of the secret, the
/// name, the TTL and the MinHold. The id also contains the kind, the owner and the token. If any of them is altered in the handle, the
/// result is an id that the store does not have. The handle cannot be reconstructed from the store or from a log.
/// </remarks>
internal sealed record DetachedGrant(LockName Name, string Kind, string? Owner, TimeSpan Ttl, FencingToken Token, ReadOnlyMemory<byte> Secret, TimeSpan? MinHold = null)
{
    public const int SecretBytes = 16;

    private const int VerifierBytes = 16;

    /// <summary>The id of the lease in the store.</summary>
    public string LeaseId => string.Create(CultureInfo.InvariantCulture, $"{IdBeforeToken(Name, Owner, Ttl, MinHold, Secret.Span)}{Token.Value}{Kind}");

    /// <summary>The number of permits of a semaphore when the lease was detached. 1 for other locks.</summary>
    public int Permits => KindSuffix.PermitsOf(Kind) ?? 1;

    /// <summary>Whether the lease is the leadership of an election.</summary>
    public bool IsLeadership => Kind == KindSuffix.Election;

    /// <summary>The settings of the lease while a process holds it.</summary>
    public LeaseTerms Terms => new(Ttl, MaxHold: null, Owner) { MinHold = MinHold };

    public static byte[] NewSecret() => RandomNumberGenerator.GetBytes(SecretBytes);

    /// <summary>The part of the id before the token. The store appends the token.</summary>
    public static string IdBeforeToken(LockName name, string? owner, TimeSpan ttl, TimeSpan? minHold, ReadOnlySpan<byte> secret)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        byte[] version = minHold is { } least ? [.. "RedisLocking lease handle 2"u8, .. BitConverter.GetBytes(least.Ticks)] : [.. "RedisLocking lease handle 1"u8];
        SHA256.HashData([.. version, .. secret, .. BitConverter.GetBytes(ttl.Ticks), .. Encoding.UTF8.GetBytes(name.Value)], hash);
        var verifier = Convert.ToHexStringLower(hash[..VerifierBytes]);
        return $"{LeaseIdText.Detached}{(owner is null ? "" : LeaseIdText.Escape(owner) + "/")}{verifier}/";
    }
}

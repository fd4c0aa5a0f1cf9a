using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Core.Locks.DetachedLeases;

/// <summary>
/// Represents the part of a handle that describes one lock: the values that identify the detached lease in the store, and its secret.
/// </summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="Kind">The lock type suffix of the lease ID. See <see cref="KindSuffix"/>.</param>
/// <param name="Owner">The owner label, or null if there is none.</param>
/// <param name="Ttl">The TTL that each renewal sets.</param>
/// <param name="Token">The fencing token of the detached lease.</param>
/// <param name="Secret">128 random bits, which only the handle contains.</param>
/// <param name="MinHold">
/// The minimum hold time, measured from the time of the fencing token, or null if a release makes the lock available immediately.
/// </param>
/// <remarks>
/// The store doesn't contain the secret. Instead, the lease ID contains a <b>verifier</b>, which is the first half of a SHA-256 hash of the
/// secret, name, TTL and minimum hold time. The ID also contains the lock type, owner and fencing token. Altering any of these values in
/// the handle results in an ID that doesn't exist in the store. The handle can't be reconstructed from the store or from a log.
/// </remarks>
internal sealed record DetachedGrant(
    LockName Name, string Kind, string? Owner, TimeSpan Ttl, FencingToken Token, ReadOnlyMemory<byte> Secret, TimeSpan? MinHold = null)
{
    public const int SecretBytes = 16;

    private const int VerifierBytes = 16;

    /// <summary>Gets the ID of the lease in the store.</summary>
    public string LeaseId => string.Create(CultureInfo.InvariantCulture, $"{CreateIdPrefix(Name, Owner, Ttl, MinHold, Secret.Span)}{Token.Value}{Kind}");

    /// <summary>Gets the number of permits that a semaphore had when the lease was detached, or 1 for other locks.</summary>
    public int Permits => KindSuffix.ParsePermits(Kind) ?? 1;

    /// <summary>Gets a value indicating whether the lease is the leadership of an election.</summary>
    public bool IsLeadership => Kind == KindSuffix.Election;

    /// <summary>Gets the settings of the lease while a process holds it.</summary>
    public LeaseTerms Terms => new(Ttl, MaxHold: null, Owner) { MinHold = MinHold };

    public static byte[] CreateSecret() => RandomNumberGenerator.GetBytes(SecretBytes);

    /// <summary>Returns the part of the lease ID before the fencing token, which the store appends: <c>v1/~detached/0/[owner/]verifier/</c>.</summary>
    public static string CreateIdPrefix(LockName name, string? owner, TimeSpan ttl, TimeSpan? minHold, ReadOnlySpan<byte> secret)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        byte[] header = minHold is { } minHoldTime
            ? [.. "RedisLocking lease handle 2"u8, .. BitConverter.GetBytes(minHoldTime.Ticks)]
            : [.. "RedisLocking lease handle 1"u8];
        SHA256.HashData([.. header, .. secret, .. BitConverter.GetBytes(ttl.Ticks), .. Encoding.UTF8.GetBytes(name.Value)], hash);
        var verifier = Convert.ToHexStringLower(hash[..VerifierBytes]);
        var ownerSegment = owner is null ? "" : LeaseIdText.Escape(owner) + "/";
        return $"{LeaseIdText.DetachedPrefix}{ownerSegment}{verifier}/";
    }
}

using System.Buffers.Text;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Locks;

/// <summary>
/// Encrypts the paging cursors of the in-memory lock listing for callers whose API key is restricted to name prefixes. Such a cursor contains the last lock
/// name of the unfiltered page, which the caller might not be allowed to see. Redis cursors contain no names, so they aren't encrypted.
/// </summary>
internal sealed class LockCursorProtector(StoreKind store)
{
    private const int KeyLength = 64;

    // In-memory locks don't outlive the process, so the encryption key doesn't have to either.
    private readonly RecordKey _key = new(RandomNumberGenerator.GetHexString(KeyLength));

    public string? Protect(string? cursor, ClaimsPrincipal caller)
    {
        if (cursor is null || !AppliesTo(caller))
            return cursor;
        return Base64Url.EncodeToString(_key.Encrypt(Encoding.UTF8.GetBytes(cursor)));
    }

    /// <exception cref="ArgumentException">The cursor wasn't returned by <see cref="Protect"/>.</exception>
    public string? Unprotect(string? cursor, ClaimsPrincipal caller)
    {
        if (cursor is null || !AppliesTo(caller))
            return cursor;
        try
        {
            return Encoding.UTF8.GetString(_key.Decrypt(Base64Url.DecodeFromChars(cursor)));
        }
        catch (Exception exception) when (exception is FormatException or CryptographicException)
        {
            throw new ArgumentException("The cursor wasn't issued by this service instance.", nameof(cursor), exception);
        }
    }

    private bool AppliesTo(ClaimsPrincipal caller) => !store.IsRedis && caller.IsRestricted();
}

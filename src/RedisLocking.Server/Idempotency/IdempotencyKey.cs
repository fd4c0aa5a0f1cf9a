using System.Security.Cryptography;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Idempotency;

/// <summary>
/// Represents the <c>Idempotency-Key</c> that makes a request safe to retry. The stored outcome of a request can contain a lease handle, which must be
/// hidden from anyone who can read the store. The storage key and the encryption key are therefore two different hashes of the idempotency key.
/// </summary>
internal sealed class IdempotencyKey
{
    public const string Header = KeyHeader.Name;
    public const int MaxLength = KeyHeader.MaxLength;

    private const string TwoQuotes = "\"\"";

    private readonly RecordKey _recordKey;

    // Keys are scoped to the caller. The length prefix ensures that different combinations of caller and key never produce the same string.
    private IdempotencyKey(string caller, string key) => _recordKey = new RecordKey($"{caller.Length}:{caller}{key}");

    /// <summary>Gets the key of the record in the store.</summary>
    public string StorageKey => _recordKey.RecordName;

    /// <summary>Returns the idempotency key of the request, or null if it has none.</summary>
    /// <exception cref="ProblemException">The header is invalid.</exception>
    public static IdempotencyKey? FromRequest(HttpContext context)
    {
        if (!context.Request.Headers.ContainsKey(Header))
            return null;
        return FindHeaderValue(context) is { } key
            ? new IdempotencyKey(GetCallerName(context), key)
            : throw ProblemException.BadRequest($"{Header} must be one value of 1 to {MaxLength} visible ASCII characters, for example a UUID.");
    }

    /// <summary>
    /// Returns the key of the request scoped to one action, so that a client can send the same header with every request. Returns null if there is no valid
    /// key.
    /// </summary>
    public static IdempotencyKey? FromRequest(HttpContext context, string action)
    {
        if (FindHeaderValue(context) is not { } key)
            return null;

        // A key can't contain a line break, which therefore separates it from the action.
        return new IdempotencyKey(GetCallerName(context), $"{key}\n{action}");
    }

    /// <summary>Creates a key that doesn't depend on the header. All requests of a caller for the same action have the same key.</summary>
    public static IdempotencyKey ForAction(HttpContext context, string action) => new(GetCallerName(context), $"\n{action}");

    private static string GetCallerName(HttpContext context) => context.User.Identity?.Name ?? "";

    // Returns null if the header is missing or invalid. The header value "" is treated as a key of two characters, not as an empty quoted string.
    private static string? FindHeaderValue(HttpContext context) => context.Request.Headers[Header] == TwoQuotes ? TwoQuotes : KeyHeader.Find(context.Request);

    public byte[] Encrypt(ReadOnlySpan<byte> plaintext) => _recordKey.Encrypt(plaintext);

    /// <exception cref="CryptographicException">The record wasn't encrypted with this key.</exception>
    public byte[] Decrypt(ReadOnlySpan<byte> ciphertext) => _recordKey.Decrypt(ciphertext);
}

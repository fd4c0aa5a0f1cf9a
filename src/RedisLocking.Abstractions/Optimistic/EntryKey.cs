using System.Text;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>Validates keys and names.</summary>
internal static class EntryKey
{
    /// <summary>The maximum number of characters of a key, name or operand that a message quotes.</summary>
    public const int MaxQuotedLength = 64;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the key if it is valid.</summary>
    /// <exception cref="ArgumentException">The key is empty or too long, or contains an unpaired surrogate.</exception>
    public static string Validate(string key, string description = "key", string paramName = "key")
    {
        ArgumentNullException.ThrowIfNull(key, paramName);
        if (key.Length == 0)
            throw new ArgumentException($"A {description} must not be empty. It must be 1 to 1,024 bytes of UTF-8.", paramName);
        try
        {
            var bytes = StrictUtf8.GetByteCount(key);
            if (bytes <= StoreLimits.MaxKeyBytes)
                return key;

            var message = $"A {description} must be 1 to 1,024 bytes of UTF-8; this one has {bytes}: '{Printable.Escape(key, MaxQuotedLength)}'.";
            throw new ArgumentException(message, paramName);
        }
        catch (EncoderFallbackException exception)
        {
            var message = $"A {description} must be valid Unicode; it has an unpaired surrogate at index {exception.Index}.";
            throw new ArgumentException(message, paramName, exception);
        }
    }
}

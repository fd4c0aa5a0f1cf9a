using System.Text;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>Validates the keys of entries and the names of groups and sequences in a versioned store.</summary>
internal static class EntryKey
{
    /// <summary>The number of characters that remain if an error message truncates a quoted key, name or operand.</summary>
    public const int MaxQuotedLength = 64;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the key if it is valid.</summary>
    /// <param name="key">The key or name to validate.</param>
    /// <param name="description">What the error message calls the value, such as <c>group name</c>.</param>
    /// <param name="paramName">The parameter name that the exception reports.</param>
    /// <exception cref="ArgumentException">The key is empty or too long, or contains an unpaired surrogate.</exception>
    public static string Validate(string key, string description = "key", string paramName = "key")
    {
        ArgumentNullException.ThrowIfNull(key, paramName);
        if (key.Length == 0)
            throw new ArgumentException($"A {description} must not be empty. It must be 1 to 1,024 bytes of UTF-8.", paramName);
        var byteCount = CountBytes(key, description, paramName);
        if (byteCount > StoreLimits.MaxKeyBytes)
        {
            var message = $"A {description} must be 1 to 1,024 bytes of UTF-8; this one has {byteCount}: '{Printable.Escape(key, MaxQuotedLength)}'.";
            throw new ArgumentException(message, paramName);
        }

        return key;
    }

    private static int CountBytes(string key, string description, string paramName)
    {
        try
        {
            return StrictUtf8.GetByteCount(key);
        }
        catch (EncoderFallbackException exception)
        {
            var message = $"A {description} must be valid Unicode; it has an unpaired surrogate at index {exception.Index}.";
            throw new ArgumentException(message, paramName, exception);
        }
    }
}

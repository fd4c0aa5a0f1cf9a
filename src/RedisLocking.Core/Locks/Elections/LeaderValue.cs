using System.Text;

namespace RedisLocking.Core.Locks.Elections;

/// <summary>Validates the value that a leader proclaims.</summary>
internal static class LeaderValue
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <exception cref="ArgumentException">The value is too long or not valid Unicode. The message does not include the value.</exception>
    public static string Validate(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        int bytes;
        try
        {
            bytes = StrictUtf8.GetByteCount(value);
        }
        catch (EncoderFallbackException exception)
        {
            var message = $"A leader's value must be valid Unicode; it has an unpaired surrogate at index {exception.Index}.";
            throw new ArgumentException(message, nameof(value), exception);
        }

        return bytes <= IElection.MaxValueBytes
            ? value
            : throw new ArgumentException($"A leader's value must be at most 65,536 bytes of UTF-8; this one has {bytes}.", nameof(value));
    }
}

using System.Buffers.Text;
using System.Text;

namespace RedisLocking.Administration;

/// <summary>Encodes and decodes a page cursor, which is <c>1.</c> followed by the name of the last lock on the page in URL-safe Base64.</summary>
internal static class PageCursor
{
    private const string Version = "1.";

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static string Encode(LockName lastName) => Version + Base64Url.EncodeToString(StrictUtf8.GetBytes(lastName.Value));

    /// <exception cref="ArgumentException">The cursor wasn't returned by a previous page.</exception>
    public static string? Decode(string? cursor)
    {
        if (cursor is null)
            return null;

        if (!cursor.StartsWith(Version, StringComparison.Ordinal))
            throw CreateInvalidCursorException(inner: null);

        try
        {
            var bytes = Base64Url.DecodeFromChars(cursor.AsSpan(Version.Length));
            var name = new LockName(StrictUtf8.GetString(bytes)); // Throws if the name is invalid.
            return name.Value;
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException)
        {
            throw CreateInvalidCursorException(exception);
        }
    }

    private static ArgumentException CreateInvalidCursorException(Exception? inner) =>
        new("The cursor is not valid for this provider. Pass the unmodified LockPage.Next value of the previous page.", "cursor", inner);
}

using System.Buffers;
using System.Globalization;
using System.Text;

namespace RedisLocking.Server.Names;

/// <summary>
/// Decodes percent-encoded UTF-8 strictly. An invalid sequence that <c>Uri.UnescapeDataString</c> would leave unchanged is rejected, because it would
/// result in a different name.
/// </summary>
internal static class PercentDecoder
{
    // A percent sign and two hexadecimal digits.
    private const int EscapeLength = 3;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <exception cref="ArgumentException">A percent sign isn't followed by two hexadecimal digits, or the bytes aren't valid UTF-8.</exception>
    public static string Decode(ReadOnlySpan<char> text)
    {
        var bytes = new ArrayBufferWriter<byte>(Math.Max(1, text.Length));
        for (var percent = text.IndexOf('%'); percent >= 0; percent = text.IndexOf('%'))
        {
            StrictUtf8.GetBytes(text[..percent], bytes);
            bytes.Write([ParseEscape(text[percent..])]);
            text = text[(percent + EscapeLength)..];
        }

        StrictUtf8.GetBytes(text, bytes);
        try
        {
            return StrictUtf8.GetString(bytes.WrittenSpan);
        }
        catch (DecoderFallbackException exception)
        {
            throw new ArgumentException("The percent-encoded bytes must be UTF-8.", exception);
        }
    }

    /// <summary>Returns the byte of the escape sequence at the start of the text, such as 0x2F for <c>%2F</c>.</summary>
    private static byte ParseEscape(ReadOnlySpan<char> text)
    {
        if (text.Length >= EscapeLength && byte.TryParse(text[1..EscapeLength], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value))
            return value;
        throw new ArgumentException("A '%' must be followed by two hexadecimal digits.");
    }
}

using System.Globalization;
using System.Text;

namespace RedisLocking.TestSupport;

/// <summary>Parses and formats RESP requests. Each character represents one byte, so binary values are preserved.</summary>
internal static class RespRequest
{
    /// <summary>Parses a complete request from <see cref="RequestFramer"/>, such as <c>*2\r\n$3\r\nGET\r\n$1\r\nk\r\n</c> or <c>PING\r\n</c>.</summary>
    public static string[] Parse(byte[] request)
    {
        var text = Encoding.Latin1.GetString(request);
        if (text[0] != '*')
            return text.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

        var position = 0;
        var words = new string[ReadLength(text, ref position)];
        for (var index = 0; index < words.Length; index++)
        {
            var length = ReadLength(text, ref position);
            words[index] = text.Substring(position, length);
            position += length + 2;
        }

        return words;
    }

    public static byte[] Format(params string[] words)
    {
        var bulkStrings = words.Select(word => $"${word.Length}\r\n{word}\r\n");
        return Encoding.Latin1.GetBytes($"*{words.Length}\r\n{string.Concat(bulkStrings)}");
    }

    // Reads the number in a header line, such as "*2" or "$3", and advances the position to the next line.
    private static int ReadLength(string text, ref int position)
    {
        var digits = (position + 1)..text.IndexOf('\r', position);
        position = digits.End.Value + 2;
        return int.Parse(text.AsSpan(digits), CultureInfo.InvariantCulture);
    }
}

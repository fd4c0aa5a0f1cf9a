using System.Globalization;
using System.Text;

namespace RedisLocking.TestSupport;

/// <summary>Splits the byte stream from a server into RESP2 or RESP3 replies, regardless of packet boundaries.</summary>
internal sealed class ReplyFramer
{
    private string _incomplete = "";

    /// <summary>Returns the replies that these bytes complete. Each character represents one byte.</summary>
    public List<string> Take(ReadOnlySpan<byte> bytes)
    {
        var text = _incomplete + Encoding.Latin1.GetString(bytes);
        var replies = new List<string>();
        var start = 0;
        while (FindEnd(text, start) is { } end)
        {
            replies.Add(text[start..end]);
            start = end;
        }

        _incomplete = text[start..];
        return replies;
    }

    // Returns the position after the reply that starts at the specified position, or null if that reply is incomplete.
    // For example, "*2\r\n:1\r\n$2\r\nok\r\n" is one reply: an array of an integer and a bulk string.
    private static int? FindEnd(string text, int position)
    {
        for (var remaining = 1; remaining > 0; remaining--)
        {
            var next = text.IndexOf('\n', position) + 1;
            if (next == 0)
                return null;

            // The header of a bulk string specifies its length, and the header of an aggregate its number of elements. A null has the length -1.
            var kind = text[position];
            var isBulkString = kind is '$' or '=' or '!';
            var isAggregate = kind is '*' or '~' or '>' or '%';
            if (isBulkString || isAggregate)
            {
                var length = int.Parse(text.AsSpan((position + 1)..(next - 2)), CultureInfo.InvariantCulture);
                if (length >= 0 && isBulkString)
                    next += length + "\r\n".Length;
                else if (length >= 0)
                    remaining += kind == '%' ? 2 * length : length; // A map has a key and a value for each element.
            }

            if (next > text.Length)
                return null;
            position = next;
        }

        return position;
    }
}

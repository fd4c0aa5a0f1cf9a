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

    private static int? FindEnd(string text, int position)
    {
        for (var remaining = 1; remaining > 0; remaining--)
        {
            var next = text.IndexOf('\n', position) + 1;
            if (next == 0)
                return null;

            var kind = text[position];
            if ("$=!*~>%".Contains(kind, StringComparison.Ordinal)
                && int.Parse(text.AsSpan((position + 1)..(next - 2)), CultureInfo.InvariantCulture) is var length and >= 0)
            {
                if (kind is '$' or '=' or '!')
                    next += length + 2;
                else
                    remaining += kind == '%' ? 2 * length : length;
            }

            if (next > text.Length)
                return null;
            position = next;
        }

        return position;
    }
}

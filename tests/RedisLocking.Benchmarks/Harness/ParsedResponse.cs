using System.Buffers.Text;
using System.Runtime.InteropServices;
using System.Text;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Represents the parts of an HTTP response that the load generator needs.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ParsedResponse(int Status, string? Location)
{
    /// <summary>Parses a response. Returns false if it's incomplete.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out ParsedResponse response)
    {
        response = default;
        var headersEnd = bytes.IndexOf("\r\n\r\n"u8);
        if (headersEnd < 0)
            return false;

        // Keep the line break of the last header, because FindHeader reads a value up to it.
        var headers = bytes[..(headersEnd + "\r\n".Length)];
        var body = bytes[(headersEnd + "\r\n\r\n".Length)..];
        if (!IsComplete(headers, body))
            return false;

        // The first line has the form "HTTP/1.1 200 OK". If it's malformed, the status is 0.
        _ = Utf8Parser.TryParse(headers["HTTP/1.1 ".Length..], out int status, out _);
        var location = FindHeader(headers, "Location: "u8);
        response = new ParsedResponse(status, location.IsEmpty ? null : Encoding.ASCII.GetString(location));
        return true;
    }

    private static bool IsComplete(ReadOnlySpan<byte> headers, ReadOnlySpan<byte> body)
    {
        if (FindHeader(headers, "Content-Length: "u8) is { IsEmpty: false } length)
            return Utf8Parser.TryParse(length, out int bytes, out _) && body.Length >= bytes;

        // A chunked body ends with an empty chunk. A response with neither header has no body.
        var isChunked = !FindHeader(headers, "Transfer-Encoding: "u8).IsEmpty;
        return !isChunked || body.EndsWith("0\r\n\r\n"u8);
    }

    private static ReadOnlySpan<byte> FindHeader(ReadOnlySpan<byte> headers, ReadOnlySpan<byte> name)
    {
        var index = headers.IndexOf(name);
        if (index < 0)
            return [];
        var value = headers[(index + name.Length)..];
        return value[..value.IndexOf("\r\n"u8)];
    }
}

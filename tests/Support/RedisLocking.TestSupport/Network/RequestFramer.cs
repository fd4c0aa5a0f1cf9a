using System.Globalization;
using System.Text;

namespace RedisLocking.TestSupport;

/// <summary>
/// Splits the byte stream from a client into requests, regardless of packet boundaries. After malformed input, no more requests are returned, because
/// the server closes the connection.
/// </summary>
internal sealed class RequestFramer
{
    private readonly List<byte> _request = [];
    private int _lineStart;
    private int _argumentsLeft;
    private int _payloadLeft;
    private bool _isMalformed;

    /// <summary>Consumes bytes until a request is complete or the input is exhausted.</summary>
    /// <returns>The number of bytes consumed, and the request if it's complete.</returns>
    public (int Taken, byte[]? Request) Take(ReadOnlySpan<byte> bytes)
    {
        for (var index = 0; index < bytes.Length && !_isMalformed; index++)
        {
            _request.Add(bytes[index]);
            var isComplete = ProcessByte(bytes[index]);
            if (isComplete)
            {
                byte[] request = [.. _request];
                _request.Clear();
                _lineStart = 0;
                return (index + 1, request);
            }
        }

        return (bytes.Length, null);
    }

    // Updates the parser's state for the byte that was just added. Returns true if it completes the request.
    private bool ProcessByte(byte last)
    {
        if (_payloadLeft > 0)
        {
            _payloadLeft--;
            if (_payloadLeft > 0)
                return false;

            _lineStart = _request.Count;
            _argumentsLeft--;
            return _argumentsLeft == 0;
        }

        return last == '\n' && ProcessLine();
    }

    // A request is an array header such as "*2", followed by a length such as "$3" and a payload for each argument. Any other line is an inline command.
    private bool ProcessLine()
    {
        var kind = _request[_lineStart];
        if (kind is not ((byte)'*' or (byte)'$'))
            return true;

        var line = Encoding.ASCII.GetString([.. _request[(_lineStart + 1)..]]).TrimEnd();
        if (!int.TryParse(line, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            _isMalformed = true;
            return false;
        }

        _lineStart = _request.Count;
        if (kind == '*')
            _argumentsLeft = number;
        else
            _payloadLeft = number + "\r\n".Length;
        return _argumentsLeft == 0;
    }
}

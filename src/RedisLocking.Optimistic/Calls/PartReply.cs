using StackExchange.Redis;

namespace RedisLocking.Optimistic.Calls;

/// <summary>Reads one part of a script's reply: the values that belong to one call in a batch (see <c>record.lua</c>). They are read sequentially.</summary>
internal sealed class PartReply
{
    private const int FailedMarker = -1;

    private readonly RedisResult[] _values;
    private readonly int _start;
    private readonly int _length;
    private int _position;

    private PartReply(RedisResult[] values, int start, int length)
    {
        _values = values;
        _start = start;
        _length = length;
        _position = start;
    }

    /// <summary>Gets the error of a failed part, or null if the part was executed.</summary>
    public string? Error => GetNumber(_start) == FailedMarker ? (string)_values[_start + 1]! : null;

    /// <summary>Gets the last number of the reply without advancing. For a transaction that was executed, this is the revision.</summary>
    public long LastNumber => GetNumber(_start + _length - 1);

    public long ReadNumber() => GetNumber(_position++);

    public byte[] ReadBytes() => (byte[])_values[_position++]!;

    public string ReadString() => (string)_values[_position++]!;

    /// <summary>
    /// Reads the next entry, which is encoded as 0 if it doesn't exist, or as its version, value, create revision and modify revision.
    /// </summary>
    public StoredEntry? ReadEntry(string key)
    {
        var version = ReadNumber();
        if (version <= 0)
            return null;

        var value = ReadBytes();
        var createRevision = ReadNumber();
        var modifyRevision = ReadNumber();
        return new StoredEntry(key, value, version, createRevision, modifyRevision);
    }

    /// <summary>Splits the reply of a script into the replies to its parts. Each is preceded by its length, as in <c>[2, a, b, 1, c]</c>.</summary>
    public static PartReply[] Split(RedisResult[] values, int partCount)
    {
        var replies = new PartReply[partCount];
        var position = 0;
        for (var index = 0; index < partCount; index++)
        {
            var length = (int)values[position];
            replies[index] = new PartReply(values, position + 1, length);
            position += 1 + length;
        }

        return replies;
    }

    private long GetNumber(int index) => (long)_values[index];
}

using StackExchange.Redis;

namespace RedisLocking.Optimistic.Calls;

/// <summary>Reads a script's reply to one call in a batch (see <c>record.lua</c>). The values are read sequentially.</summary>
internal sealed class PartAnswer
{
    private const int Failed = -1;

    private readonly RedisResult[] _answers;
    private readonly int _start;
    private readonly int _length;
    private int _at;

    private PartAnswer(RedisResult[] answers, int start, int length)
    {
        _answers = answers;
        _start = start;
        _length = length;
        _at = start;
    }

    /// <summary>Gets the error of a failed part, or null if the part was executed.</summary>
    public string? Error => Number(_start) == Failed ? (string)_answers[_start + 1]! : null;

    /// <summary>Gets the last number of the reply.</summary>
    public long LastNumber => Number(_start + _length - 1);

    public long NextNumber() => Number(_at++);

    public byte[] NextBytes() => (byte[])_answers[_at++]!;

    public string NextText() => (string)_answers[_at++]!;

    /// <summary>
    /// Reads the next entry, which is encoded as 0 if it doesn't exist, or as its version, value, create revision and modify revision.
    /// </summary>
    public StoredEntry? NextEntry(string key)
    {
        var version = NextNumber();
        return version > 0 ? new StoredEntry(key, NextBytes(), version, NextNumber(), NextNumber()) : null;
    }

    /// <summary>Splits the reply of a script into the replies to its parts.</summary>
    public static PartAnswer[] Split(RedisResult[] answers, int parts)
    {
        var split = new PartAnswer[parts];
        var at = 0;
        for (var part = 0; part < parts; part++)
        {
            var length = (int)answers[at];
            split[part] = new PartAnswer(answers, at + 1, length);
            at += 1 + length;
        }

        return split;
    }

    private long Number(int place) => (long)_answers[place];
}

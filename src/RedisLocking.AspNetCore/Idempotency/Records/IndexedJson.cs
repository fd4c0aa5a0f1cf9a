using System.Buffers;
using System.Text.Json;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Provides access to the tokens of valid JSON by their byte positions, so that the members of an object can be visited in any order.</summary>
/// <remarks>
/// The index of a <see cref="JsonDocument"/> has an entry for every token, and can be several times larger than the JSON. This class indexes only the
/// objects and arrays that are the value of a member.
/// </remarks>
internal sealed class IndexedJson
{
    private const int NotIndexed = -1;

    private static readonly SearchValues<byte> Separators = SearchValues.Create(" \t\r\n,:"u8);
    private static readonly SearchValues<byte> LiteralTerminators = SearchValues.Create(" \t\r\n,]}"u8);

    private readonly ReadOnlyMemory<byte> _json;
    private readonly List<int> _containerStarts = [];
    private readonly List<int> _containerEnds = [];

    /// <exception cref="JsonException">The JSON is invalid, or more than 64 levels deep.</exception>
    public IndexedJson(ReadOnlyMemory<byte> json)
    {
        _json = json;
        var openContainers = new Stack<int>();
        var reader = new Utf8JsonReader(json.Span);
        var isMemberValue = false;
        while (reader.Read())
        {
            if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
            {
                var index = isMemberValue ? AddContainer((int)reader.TokenStartIndex) : NotIndexed;
                openContainers.Push(index);
            }
            else if (reader.TokenType is JsonTokenType.EndObject or JsonTokenType.EndArray)
            {
                var index = openContainers.Pop();
                if (index != NotIndexed)
                    _containerEnds[index] = (int)reader.BytesConsumed;
            }

            isMemberValue = reader.TokenType is JsonTokenType.PropertyName;
        }
    }

    public char this[int position] => (char)_json.Span[position];

    /// <summary>Returns the position of the first token at or after the specified position.</summary>
    public int FindToken(int position) => position + _json.Span[position..].IndexOfAnyExcept(Separators);

    /// <summary>Returns the position of the member that follows the specified one, or of the closing brace.</summary>
    public int FindNextMember(int member)
    {
        var value = FindToken(GetStringEnd(member));
        var valueEnd = this[value] switch
        {
            '{' or '[' => _containerEnds[_containerStarts.BinarySearch(value)],
            '"' => GetStringEnd(value),
            _ => value + GetLiteral(value).Length,
        };
        return FindToken(valueEnd);
    }

    /// <summary>Returns a reader whose current token is the string or member name at the position.</summary>
    public Utf8JsonReader ReadString(int position)
    {
        var reader = new Utf8JsonReader(_json.Span[position..]);
        reader.Read();
        return reader;
    }

    /// <summary>Returns the number, <c>true</c>, <c>false</c>, or <c>null</c> at the position.</summary>
    public ReadOnlySpan<byte> GetLiteral(int position)
    {
        var remainder = _json.Span[position..];
        var length = remainder.IndexOfAny(LiteralTerminators);
        return length < 0 ? remainder : remainder[..length];
    }

    private int GetStringEnd(int position) => position + (int)ReadString(position).BytesConsumed;

    private int AddContainer(int start)
    {
        _containerStarts.Add(start);
        _containerEnds.Add(start);
        return _containerStarts.Count - 1;
    }
}

using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Unicode;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Appends JSON to a <see cref="ContentDigest"/>, with unescaped strings and sorted members, and without an allocation for each token.</summary>
/// <remarks>The methods that append a value receive the position of its first byte, and return the position after its last byte.</remarks>
internal sealed class JsonDigest
{
    // A member has 16 bytes, so 64 nested objects use at most 32 KB of the stack.
    private const int MaxMembersOnStack = 32;
    private const int MaxIndexDigits = 10;

    private readonly IncrementalHash _hash;
    private readonly IndexedJson _json;
    private readonly Comparison<Member> _compareMembers;
    private char[] _names = []; // The member names of the object that is being sorted.
    private byte[] _unescaped = [];

    private JsonDigest(IncrementalHash hash, IndexedJson json)
    {
        _hash = hash;
        _json = json;
        _compareMembers = CompareMembers;
    }

    /// <exception cref="JsonException">The syntax is invalid. Nothing was appended.</exception>
    /// <exception cref="InvalidOperationException">A string isn't valid Unicode. The preceding parts were appended.</exception>
    public static void Append(IncrementalHash hash, ReadOnlyMemory<byte> utf8Json)
    {
        var json = new IndexedJson(utf8Json);
        new JsonDigest(hash, json).AppendValue(json.FindToken(0));
    }

    private int AppendValue(int start) => _json[start] switch
    {
        '{' => AppendObject(start),
        '[' => AppendArray(start),
        '"' => AppendString(start),
        _ => AppendLiteral(start),
    };

    // A number is hashed as written, because decimal distinguishes 1.0 from 1.
    private int AppendLiteral(int start)
    {
        var literal = _json.GetLiteral(start);
        _hash.AppendPart('#', literal);
        return start + literal.Length;
    }

    private int AppendString(int start)
    {
        _hash.AppendPart('"', Unescape(start, out var end));
        return end;
    }

    private int AppendArray(int start)
    {
        _hash.AppendPart('[', []);
        var position = _json.FindToken(start + 1);
        while (_json[position] != ']')
        {
            var itemEnd = AppendValue(position);
            position = _json.FindToken(itemEnd);
        }

        _hash.AppendPart(']', []);
        return position + 1;
    }

    private int AppendObject(int start)
    {
        _hash.AppendPart('{', []);
        var firstMember = _json.FindToken(start + 1);
        var (count, nameBytes, end) = MeasureMembers(firstMember);
        if (_names.Length < nameBytes)
            _names = new char[nameBytes];

        var members = count <= MaxMembersOnStack ? stackalloc Member[count] : new Member[count];
        ReadMembers(firstMember, members);
        members.Sort(_compareMembers);
        foreach (var member in members)
            AppendMember(member);

        _hash.AppendPart('}', []);
        return end;
    }

    private void AppendMember(Member member)
    {
        var name = Unescape(member.Position, out var nameEnd);
        _hash.AppendPart(':', name);

        // The position of a metadata member is significant, because binders accept "$type" only as the first member.
        if (name.StartsWith("$"u8))
        {
            Span<byte> digits = stackalloc byte[MaxIndexDigits];
            _ = member.Index.TryFormat(digits, out var length, provider: CultureInfo.InvariantCulture);
            _hash.AppendPart('$', digits[..length]);
        }

        AppendValue(_json.FindToken(nameEnd));
    }

    private (int Count, int NameBytes, int ObjectEnd) MeasureMembers(int position)
    {
        var count = 0;
        var nameBytes = 0;
        while (_json[position] != '}')
        {
            count++;
            nameBytes += _json.ReadString(position).ValueSpan.Length;
            position = _json.FindNextMember(position);
        }

        return (count, nameBytes, position + 1);
    }

    private void ReadMembers(int position, Span<Member> members)
    {
        var nameStart = 0;
        for (var index = 0; index < members.Length; index++)
        {
            var nameEnd = nameStart + _json.ReadString(position).CopyString(_names.AsSpan(nameStart));
            members[index] = new Member(position, index, nameStart..nameEnd);
            nameStart = nameEnd;
            position = _json.FindNextMember(position);
        }
    }

    private int CompareMembers(Member first, Member second)
    {
        ReadOnlySpan<char> names = _names;
        var order = names[first.Name].CompareTo(names[second.Name], StringComparison.OrdinalIgnoreCase);
        return order != 0 ? order : first.Index.CompareTo(second.Index);
    }

    // A string can contain a whole file in Base64, so it's copied only if necessary. The result is valid until the next call.
    private ReadOnlySpan<byte> Unescape(int start, out int end)
    {
        var reader = _json.ReadString(start);
        end = start + (int)reader.BytesConsumed;
        if (!reader.ValueIsEscaped && Utf8.IsValid(reader.ValueSpan))
            return reader.ValueSpan;

        if (_unescaped.Length < reader.ValueSpan.Length)
            _unescaped = new byte[reader.ValueSpan.Length];
        var length = reader.CopyString(_unescaped); // Throws if the string isn't valid Unicode.
        return _unescaped.AsSpan(0, length);
    }

    /// <param name="Position">The position of the member's name in the JSON.</param>
    /// <param name="Index">The index of the member in its object.</param>
    /// <param name="Name">The location of the name in <see cref="_names"/>.</param>
    private readonly record struct Member(int Position, int Index, Range Name);
}

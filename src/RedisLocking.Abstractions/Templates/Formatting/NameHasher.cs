using System.Security.Cryptography;
using System.Text;
using RedisLocking.Names;

namespace RedisLocking.Templates.Formatting;

/// <summary>
/// Computes the SHA-256 hash of a long lock name incrementally. This avoids allocating the full name, which escaping can make three times as long
/// as the placeholder values that it contains.
/// </summary>
internal sealed class NameHasher : IDisposable
{
    private const int BufferSize = 4096;

    // The size of an escaped character is 3 bytes, and the size of any other code point is at most 4.
    private const int MaxBytesPerRune = 4;

    // The bytes that represent each ASCII character in a name, indexed by its code. No other characters are escaped.
    private static readonly byte[][] EscapedAscii =
        [.. Enumerable.Range(0, 128).Select(static code => Encoding.ASCII.GetBytes(NameValue.Escape(char.ConvertFromUtf32(code))))];

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public void AppendLiteral(string literal) => _hash.AppendData(Encoding.UTF8.GetBytes(literal));

    /// <summary>Appends the value as <see cref="NameValue.Escape"/> writes it.</summary>
    public void AppendEscaped(string value)
    {
        Span<byte> buffer = stackalloc byte[BufferSize];
        var length = 0;
        foreach (var rune in value.EnumerateRunes())
        {
            length += WriteEscaped(rune, buffer[length..]);
            if (length > BufferSize - MaxBytesPerRune)
            {
                _hash.AppendData(buffer[..length]);
                length = 0;
            }
        }

        _hash.AppendData(buffer[..length]);
    }

    public string GetHexHash() => Convert.ToHexStringLower(_hash.GetHashAndReset());

    public void Dispose() => _hash.Dispose();

    private static int WriteEscaped(Rune rune, Span<byte> destination)
    {
        if (!rune.IsAscii)
            return rune.EncodeToUtf8(destination);

        var escaped = EscapedAscii[rune.Value];
        escaped.CopyTo(destination);
        return escaped.Length;
    }
}

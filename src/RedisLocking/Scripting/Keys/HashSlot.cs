using System.Globalization;
using System.Text;

namespace RedisLocking.Scripting;

/// <summary>
/// Calculates Redis Cluster hash slots. As the Redis Cluster specification defines, a slot is the CRC-16/XMODEM of the hash tag, modulo 16,384.
/// </summary>
internal static class HashSlot
{
    public const int Count = 16384;

    // The length of the longest 32-bit integer in decimal notation, including the sign.
    private const int MaxInt32Length = 11;

    private static readonly ushort[] CrcTable = CreateCrcTable();
    private static readonly Lazy<string[]> Tags = new(FindTags);

    public static int FromTag(ReadOnlySpan<byte> hashTag)
    {
        ushort crc = 0;
        foreach (var value in hashTag)
            crc = (ushort)((crc << 8) ^ CrcTable[(crc >> 8) ^ value]);
        return crc % Count;
    }

    /// <summary>Returns the slot of a key, based on its hash tag if it has one.</summary>
    public static int FromKey(string key) => FromTag(Encoding.UTF8.GetBytes(ExtractTag(key)));

    /// <summary>Returns the part of a key that is hashed: <c>b</c> for <c>a{b}c</c>, or the whole key if it has no hash tag or an empty one.</summary>
    public static string ExtractTag(string key)
    {
        var open = key.IndexOf('{', StringComparison.Ordinal);
        var close = open < 0 ? -1 : key.IndexOf('}', open);
        var hasTag = close > open + 1;
        return hasTag ? key[(open + 1)..close] : key;
    }

    /// <summary>
    /// Returns the hash tag for a slot, which is the smallest non-negative integer whose digits hash to that slot. This rule is part of the key
    /// layout, because every process must use the same tag.
    /// </summary>
    public static string GetTag(int slot) => Tags.Value[slot];

    private static string[] FindTags()
    {
        var tags = new string[Count];
        Span<byte> digits = stackalloc byte[MaxInt32Length];
        for (int number = 0, missing = Count; missing > 0; number++)
        {
            number.TryFormat(digits, out var length, default, CultureInfo.InvariantCulture);
            ref var tag = ref tags[FromTag(digits[..length])];
            if (tag is not null)
                continue;
            tag = number.ToString(CultureInfo.InvariantCulture);
            missing--;
        }

        return tags;
    }

    private static ushort[] CreateCrcTable()
    {
        const int polynomial = 0x1021;
        const int highBit = 0x8000;
        var table = new ushort[256];
        for (var index = 0; index < table.Length; index++)
        {
            var crc = index << 8;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc & highBit) != 0 ? (crc << 1) ^ polynomial : crc << 1;
            table[index] = (ushort)crc;
        }

        return table;
    }
}

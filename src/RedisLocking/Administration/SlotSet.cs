using System.Buffers.Text;
using System.Collections;
using System.IO.Compression;
using RedisLocking.Scripting;

namespace RedisLocking.Administration;

/// <summary>Represents an immutable set of hash slots.</summary>
internal sealed class SlotSet
{
    private const int ByteCount = HashSlot.Count / 8;

    private readonly BitArray _slots;

    private SlotSet(BitArray slots) => _slots = slots;

    public static SlotSet None { get; } = new(new BitArray(HashSlot.Count));

    public static SlotSet All { get; } = new(new BitArray(HashSlot.Count, defaultValue: true));

    public bool IsEmpty => !_slots.HasAnySet();

    /// <summary>Gets the median slot. Tools migrate slots from one end of a range, so this slot is rarely the next one to move.</summary>
    public int Median
    {
        get
        {
            var slots = Enumerable.Range(0, HashSlot.Count).Where(_slots.Get).ToList();
            return slots[slots.Count / 2];
        }
    }

    public static SlotSet Create(params IEnumerable<int> slots)
    {
        var bits = new BitArray(HashSlot.Count);
        foreach (var slot in slots)
            bits[slot] = true;
        return new(bits);
    }

    /// <summary>Parses the result of <see cref="ToString"/>. Returns null for any other string.</summary>
    public static SlotSet? TryParse(string text)
    {
        if (!Base64Url.IsValid(text))
            return null;

        var bytes = new byte[ByteCount];
        var isDecompressed = BrotliDecoder.TryDecompress(Base64Url.DecodeFromChars(text), bytes, out var length);
        return isDecompressed && length == ByteCount ? new(new BitArray(bytes)) : null;
    }

    public SlotSet Intersect(SlotSet other) => new(new BitArray(_slots).And(other._slots));

    public SlotSet Except(SlotSet other) => new(new BitArray(other._slots).Not().And(_slots));

    /// <summary>
    /// Returns a URL-safe string. It's a compressed bitmap, because a list of ranges would be too long after many single-slot migrations.
    /// </summary>
    public override string ToString()
    {
        var bytes = new byte[ByteCount];
        _slots.CopyTo(bytes, 0);

        // Compression can't fail, because the buffer has the maximum length. A window of 2^12 bytes covers the entire bitmap.
        var compressed = new byte[BrotliEncoder.GetMaxCompressedLength(ByteCount)];
        _ = BrotliEncoder.TryCompress(bytes, compressed, out var length, quality: 2, window: 12);
        return Base64Url.EncodeToString(compressed.AsSpan(0, length));
    }
}

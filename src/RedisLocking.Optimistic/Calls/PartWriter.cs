using System.Buffers.Binary;
using System.Text;

namespace RedisLocking.Optimistic.Calls;

/// <summary>
/// Writes the arguments of one call as a MessagePack array of strings and integers, which is the format that the scripts read (see
/// <c>parts.lua</c>). A single argument is cheaper for both the client and Redis than one argument per value.
/// </summary>
internal sealed class PartWriter
{
    private const byte Array32 = 0xdd;
    private const byte UInt32 = 0xce;
    private const byte Int64 = 0xd3;
    private const byte FixedText = 0xa0;
    private const byte Text8 = 0xd9;
    private const byte Text16 = 0xda;
    private const byte Text32 = 0xdb;
    private const int HeaderLength = 1 + sizeof(uint);

    private byte[] _bytes = new byte[128];
    private int _length = HeaderLength;

    /// <summary>Gets the number of values.</summary>
    public int Count { get; private set; }

    public void Add(long number)
    {
        Count++;
        if (number is >= 0 and <= 127)
        {
            Take(1)[0] = (byte)number;
            return;
        }

        var bytes = Take(1 + sizeof(long));
        bytes[0] = Int64;
        BinaryPrimitives.WriteInt64BigEndian(bytes[1..], number);
    }

    public void Add(string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        Encoding.UTF8.GetBytes(text, TakeText(length));
    }

    public void Add(ReadOnlySpan<byte> text) => text.CopyTo(TakeText(text.Length));

    /// <summary>Reserves space for a number that is set later with <see cref="Set"/>.</summary>
    public int Reserve()
    {
        Count++;
        var place = _length;
        Take(HeaderLength)[0] = UInt32;
        return place;
    }

    public void Set(int place, int number) => BinaryPrimitives.WriteUInt32BigEndian(_bytes.AsSpan(place + 1), (uint)number);

    /// <summary>Returns the finished array.</summary>
    public byte[] ToArray()
    {
        _bytes[0] = Array32;
        Set(0, Count);
        return _bytes[.._length];
    }

    private Span<byte> TakeText(int length)
    {
        Count++;
        switch (length)
        {
            case < 32:
                Take(1)[0] = (byte)(FixedText | length);
                break;
            case <= byte.MaxValue:
                var short8 = Take(2);
                short8[0] = Text8;
                short8[1] = (byte)length;
                break;
            case <= ushort.MaxValue:
                var medium = Take(1 + sizeof(ushort));
                medium[0] = Text16;
                BinaryPrimitives.WriteUInt16BigEndian(medium[1..], (ushort)length);
                break;
            default:
                var long32 = Take(1 + sizeof(uint));
                long32[0] = Text32;
                BinaryPrimitives.WriteUInt32BigEndian(long32[1..], (uint)length);
                break;
        }

        return Take(length);
    }

    private Span<byte> Take(int length)
    {
        if (_bytes.Length - _length < length)
            Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, _length + length));
        _length += length;
        return _bytes.AsSpan(_length - length, length);
    }
}

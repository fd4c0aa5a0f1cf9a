using System.Buffers.Binary;
using System.Text;

namespace RedisLocking.Optimistic.Calls;

/// <summary>
/// Writes the arguments of one call as a MessagePack array of strings and integers, which is the format that the scripts read (see
/// <c>parts.lua</c>). A single argument is cheaper for both the client and Redis than one argument per value.
/// </summary>
internal sealed class PartWriter
{
    // The format markers of MessagePack.
    private const byte Array32 = 0xdd;
    private const byte UInt32 = 0xce;
    private const byte Int64 = 0xd3;
    private const byte FixedText = 0xa0;
    private const byte Text8 = 0xd9;
    private const byte Text16 = 0xda;
    private const byte Text32 = 0xdb;

    // The length of a marker and a 32-bit number, which is the format of both the array header and a reserved number.
    private const int HeaderLength = 1 + sizeof(uint);
    private const int MaxFixedInteger = 127;
    private const int MaxFixedTextLength = 31;
    private const int InitialCapacity = 128;

    private byte[] _bytes = new byte[InitialCapacity];
    private int _length = HeaderLength;

    /// <summary>Gets the number of values.</summary>
    public int Count { get; private set; }

    public void Add(long number)
    {
        Count++;
        if (number is >= 0 and <= MaxFixedInteger)
        {
            Append(1)[0] = (byte)number;
            return;
        }

        var bytes = Append(1 + sizeof(long));
        bytes[0] = Int64;
        BinaryPrimitives.WriteInt64BigEndian(bytes[1..], number);
    }

    public void Add(string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        Encoding.UTF8.GetBytes(text, AppendText(length));
    }

    public void Add(ReadOnlySpan<byte> text) => text.CopyTo(AppendText(text.Length));

    /// <summary>Reserves space for a number that is set later with <see cref="Set"/>, and returns its offset.</summary>
    public int Reserve()
    {
        Count++;
        var offset = _length;
        Append(HeaderLength)[0] = UInt32;
        return offset;
    }

    public void Set(int offset, int number) => BinaryPrimitives.WriteUInt32BigEndian(_bytes.AsSpan(offset + 1), (uint)number);

    /// <summary>Returns the finished array.</summary>
    public byte[] ToArray()
    {
        _bytes[0] = Array32;
        Set(0, Count);
        return _bytes[.._length];
    }

    private Span<byte> AppendText(int length)
    {
        Count++;
        switch (length)
        {
            case <= MaxFixedTextLength:
                Append(1)[0] = (byte)(FixedText | length);
                break;
            case <= byte.MaxValue:
                var header8 = Append(2);
                header8[0] = Text8;
                header8[1] = (byte)length;
                break;
            case <= ushort.MaxValue:
                var header16 = Append(1 + sizeof(ushort));
                header16[0] = Text16;
                BinaryPrimitives.WriteUInt16BigEndian(header16[1..], (ushort)length);
                break;
            default:
                var header32 = Append(1 + sizeof(uint));
                header32[0] = Text32;
                BinaryPrimitives.WriteUInt32BigEndian(header32[1..], (uint)length);
                break;
        }

        return Append(length);
    }

    private Span<byte> Append(int length)
    {
        if (_bytes.Length - _length < length)
            Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, _length + length));
        _length += length;
        return _bytes.AsSpan(_length - length, length);
    }
}

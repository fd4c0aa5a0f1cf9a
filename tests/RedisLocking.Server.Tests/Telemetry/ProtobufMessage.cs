using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Parses the fields of a protobuf message without a schema.</summary>
internal sealed class ProtobufMessage
{
    private const ulong VarintWireType = 0;
    private const ulong Fixed64WireType = 1;
    private const ulong LengthDelimitedWireType = 2;
    private const ulong Fixed32WireType = 5;

    private readonly List<(int Number, object Value)> _fields = [];

    /// <summary>Gets the only field of a <c>oneof</c> message as a string.</summary>
    public string FirstValue =>
        _fields[0].Value is byte[] text ? Encoding.UTF8.GetString(text) : Convert.ToString(_fields[0].Value, CultureInfo.InvariantCulture)!;

    public static ProtobufMessage Read(ReadOnlySpan<byte> bytes)
    {
        var message = new ProtobufMessage();
        while (!bytes.IsEmpty)
        {
            // The lowest three bits of a tag are the wire type, and the other bits are the field number.
            var tag = ReadVarint(ref bytes);
            var value = ReadValue(ref bytes, wireType: tag & 7);
            message._fields.Add(((int)(tag >> 3), value));
        }

        return message;
    }

    public IEnumerable<ProtobufMessage> GetMessages(int number) => _fields.Where(field => field.Number == number).Select(field => Read((byte[])field.Value));

    public string GetString(int number) => Encoding.UTF8.GetString((byte[])_fields.Single(field => field.Number == number).Value);

    private static object ReadValue(ref ReadOnlySpan<byte> bytes, ulong wireType)
    {
        switch (wireType)
        {
            case VarintWireType:
                return ReadVarint(ref bytes);
            case Fixed64WireType:
                return BinaryPrimitives.ReadUInt64LittleEndian(ReadBytes(ref bytes, sizeof(ulong)));
            case LengthDelimitedWireType:
                var length = (int)ReadVarint(ref bytes);
                return ReadBytes(ref bytes, length).ToArray();
            case Fixed32WireType:
                return BinaryPrimitives.ReadUInt32LittleEndian(ReadBytes(ref bytes, sizeof(uint)));
            default:
                throw new FormatException($"Wire type {wireType} is not supported.");
        }
    }

    // Each byte has seven bits of the number, least significant first. Its highest bit is set if another byte follows.
    private static ulong ReadVarint(ref ReadOnlySpan<byte> bytes)
    {
        ulong number = 0;
        for (var shift = 0; ; shift += 7)
        {
            var next = ReadBytes(ref bytes, 1)[0];
            number |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return number;
        }
    }

    private static ReadOnlySpan<byte> ReadBytes(ref ReadOnlySpan<byte> bytes, int count)
    {
        var taken = bytes[..count];
        bytes = bytes[count..];
        return taken;
    }
}

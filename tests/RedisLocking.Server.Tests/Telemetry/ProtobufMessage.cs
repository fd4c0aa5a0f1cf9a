using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Parses the fields of a protobuf message without a schema.</summary>
internal sealed class ProtobufMessage
{
    private readonly List<(int Number, object Value)> _fields = [];

    /// <summary>Gets the only field of a <c>oneof</c> message as a string.</summary>
    public string FirstValue =>
        _fields[0].Value is byte[] text ? Encoding.UTF8.GetString(text) : Convert.ToString(_fields[0].Value, CultureInfo.InvariantCulture)!;

    public static ProtobufMessage Read(ReadOnlySpan<byte> bytes)
    {
        var message = new ProtobufMessage();
        while (!bytes.IsEmpty)
        {
            var tag = ReadNumber(ref bytes);
            message._fields.Add(((int)(tag >> 3), (tag & 7) switch
            {
                0 => ReadNumber(ref bytes),
                1 => BinaryPrimitives.ReadUInt64LittleEndian(Take(ref bytes, 8)),
                2 => Take(ref bytes, (int)ReadNumber(ref bytes)).ToArray(),
                5 => BinaryPrimitives.ReadUInt32LittleEndian(Take(ref bytes, 4)),
                var other => throw new FormatException($"Wire type {other}."),
            }));
        }

        return message;
    }

    public IEnumerable<ProtobufMessage> Messages(int number) => _fields.Where(field => field.Number == number).Select(field => Read((byte[])field.Value));

    public string Text(int number) => Encoding.UTF8.GetString((byte[])_fields.Single(field => field.Number == number).Value);

    private static ulong ReadNumber(ref ReadOnlySpan<byte> bytes)
    {
        ulong number = 0;
        for (var shift = 0; ; shift += 7)
        {
            var next = Take(ref bytes, 1)[0];
            number |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return number;
        }
    }

    private static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> bytes, int count)
    {
        var taken = bytes[..count];
        bytes = bytes[count..];
        return taken;
    }
}

using System.Buffers.Binary;
using System.Text;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer.Scripted;

internal enum TdsRequestType : byte
{
    Batch = 1,
    ProcedureCall = 3,
    Cancel = 6,
    Transaction = 14,
    Login = 16,
    PreLogin = 18,
}

/// <summary>Represents a message from SqlClient. <paramref name="ResetsSession"/> is set in the first message after a connection leaves the pool.</summary>
internal sealed record TdsRequest(TdsRequestType Type, bool ResetsSession, byte[] Payload)
{
    public const int HeaderLength = 8;

    private const byte LastPacketFlag = 0x01;
    private const byte ResetFlags = 0x18;

    // In a call to sp_executesql, the procedure ID and the metadata of the first parameter precede the length of the SQL.
    private const int SqlLengthOffset = 16;

    /// <summary>Gets the SQL of a command, or an empty string for any other message.</summary>
    public string Sql => Type switch
    {
        TdsRequestType.Batch => Encoding.Unicode.GetString(Body),
        TdsRequestType.ProcedureCall => Encoding.Unicode.GetString(Body, SqlLengthOffset + sizeof(ushort), BitConverter.ToUInt16(Body, SqlLengthOffset)),
        _ => "",
    };

    /// <summary>Gets the purpose of a command or transaction request, such as "record" or "check" for a statement on the fence table.</summary>
    public string Step => Type switch
    {
        TdsRequestType.Transaction => Body[0] switch { 5 => "begin", 7 => "commit", _ => "rollback" },
        _ when Sql.Contains("sp_getapplock") => "record",
        _ when Sql.Contains("READUNCOMMITTED") => "find-newer",
        _ when Sql.Contains("lock_fence") => "check",
        _ when Sql.Contains("sys.databases") => "options",
        _ when Sql.Contains("@@TRANCOUNT") => "probe",
        _ when Sql.Contains("SAVE TRANSACTION") => "savepoint",
        _ when Sql.Contains("UPDATE ") => "write",
        _ when Sql.StartsWith("SET TRANSACTION ISOLATION LEVEL", StringComparison.Ordinal) => "isolation",
        _ => "read",
    };

    // The payload starts with the total length of its headers.
    private byte[] Body => Payload[BitConverter.ToInt32(Payload)..];

    public static async Task<TdsRequest> ReadAsync(Stream stream, CancellationToken cancellationToken)
    {
        var header = new byte[HeaderLength];
        List<byte> payload = [];
        var flags = 0;
        while ((flags & LastPacketFlag) == 0)
        {
            await stream.ReadExactlyAsync(header, cancellationToken);
            var packet = new byte[BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(2)) - HeaderLength];
            await stream.ReadExactlyAsync(packet, cancellationToken);
            payload.AddRange(packet);
            flags |= header[1];
        }

        return new TdsRequest((TdsRequestType)header[0], (flags & ResetFlags) != 0, [.. payload]);
    }
}

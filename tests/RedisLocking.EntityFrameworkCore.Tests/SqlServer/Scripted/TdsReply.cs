using System.Text;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer.Scripted;

/// <summary>Encodes the few replies that the tests need in Tabular Data Stream (TDS), the protocol of SQL Server.</summary>
internal static class TdsReply
{
    private const byte ColumnsToken = 0x81;
    private const byte ErrorToken = 0xAA;
    private const byte LoginToken = 0xAD;
    private const byte RowToken = 0xD1;
    private const byte EnvironmentToken = 0xE3;
    private const byte DoneToken = 0xFD;
    private const byte Int32Type = 0x38;

    private enum EnvironmentChange : byte
    {
        Collation = 7,
        Begin = 8,
        Commit = 9,
        Rollback = 10,
        Reset = 18,
    }

    private enum DoneStatus : byte
    {
        Final = 0,
        Error = 0x02,
        HasRowCount = 0x10,
        Canceled = 0x20,
    }

    /// <summary>Gets the offsets and values of two options: server version 16, and no support for encryption.</summary>
    public static byte[] PreLogin => [0, 0, 11, 0, 6, 1, 0, 17, 0, 1, 0xFF, 16, 0, 0, 0, 0, 0, 2];

    /// <summary>Gets a Latin collation, and the acknowledgment of a login with TDS 7.4.</summary>
    public static byte[] Login =>
        [.. Change(EnvironmentChange.Collation, [9, 4, 0xD0, 0, 0x34], []), .. Token(LoginToken, [1, 0x74, 0, 0, 4, 0, 16, 0, 0, 0]), .. Done()];

    public static byte[] Reset => Change(EnvironmentChange.Reset, [], []);

    public static byte[] Canceled => Done(DoneStatus.Canceled);

    public static byte[] Begun => [.. Change(EnvironmentChange.Begin, TransactionId, []), .. Done()];

    public static byte[] Committed => [.. Change(EnvironmentChange.Commit, [], TransactionId), .. Done()];

    public static byte[] RolledBack => [.. Change(EnvironmentChange.Rollback, [], TransactionId), .. Done()];

    /// <summary>Gets a result with the single value 1.</summary>
    public static byte[] OneRow => [.. Columns, RowToken, .. BitConverter.GetBytes(1), .. Done(DoneStatus.HasRowCount, rowCount: 1)];

    public static byte[] NoRow => [.. Columns, .. Done(DoneStatus.HasRowCount)];

    /// <summary>Gets the reply to a deadlock victim, whose transaction the server has rolled back.</summary>
    public static byte[] DeadlockInTransaction => [.. Change(EnvironmentChange.Rollback, [], TransactionId), .. Error(1205)];

    private static byte[] TransactionId => BitConverter.GetBytes(1L);

    // One column without a user type, flags or a name.
    private static byte[] Columns => [ColumnsToken, 1, 0, .. new byte[6], Int32Type, 0];

    /// <summary>Returns an error with state 1 and severity 16, and without a server name, procedure name or line number.</summary>
    public static byte[] Error(int number, string message = "Scripted error")
    {
        byte[] text = [.. BitConverter.GetBytes((ushort)message.Length), .. Encoding.Unicode.GetBytes(message)];
        return [.. Token(ErrorToken, [.. BitConverter.GetBytes(number), 1, 16, .. text, .. new byte[6]]), .. Done(DoneStatus.Error)];
    }

    private static byte[] Change(EnvironmentChange change, byte[] newValue, byte[] oldValue) =>
        Token(EnvironmentToken, [(byte)change, (byte)newValue.Length, .. newValue, (byte)oldValue.Length, .. oldValue]);

    private static byte[] Token(byte type, byte[] body) => [type, .. BitConverter.GetBytes((ushort)body.Length), .. body];

    private static byte[] Done(DoneStatus status = DoneStatus.Final, long rowCount = 0) =>
        [DoneToken, (byte)status, 0, 0, 0, .. BitConverter.GetBytes(rowCount)];
}

namespace RedisLocking.Sql;

/// <summary>Holds the statements of a <see cref="SqlAnswerStore"/>. They use the values of <see cref="GetParameters"/>, and <c>@response</c>.</summary>
/// <param name="Begin">
/// Creates a pending record, or takes over one that has the same request and at most the token <c>@replaceable</c>. Returns a row if the record now has the
/// token and no response.
/// </param>
/// <param name="Store">Stores a response. Returns a row if it was stored. The record remains locked until the transaction ends.</param>
internal sealed record ResponseStatements(string Begin, string Store)
{
    public static SqlValue[] GetParameters(SqlTable table, LockName name, long token, long replaceable, ReadOnlyMemory<byte> request, TimeSpan keepFor) =>
    [
        new("@name", table.GetKey(name)), new("@token", token), new("@replaceable", replaceable), new("@request", request.ToArray()),
        SqlValue.FromDuration(keepFor),
    ];
}

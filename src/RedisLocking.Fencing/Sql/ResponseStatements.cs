namespace RedisLocking.Sql;

/// <summary>
/// Holds the statements of a <see cref="SqlAnswerStore"/>. Their parameters are <c>@name</c>, <c>@token</c>, <c>@request</c>, <c>@response</c>, and
/// <c>@milliseconds</c>.
/// </summary>
/// <param name="Begin">Creates a pending record. Returns a row if the record now has the token and no response.</param>
/// <param name="Store">Stores a response. Returns a row if it was stored. The record remains locked until the transaction ends.</param>
internal sealed record ResponseStatements(string Begin, string Store);

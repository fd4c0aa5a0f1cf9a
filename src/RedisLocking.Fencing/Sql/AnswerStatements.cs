namespace RedisLocking.Sql;

/// <summary>The statements of a <see cref="SqlAnswerStore"/>. Their parameters are @name, @token, @request, @answer and @milliseconds.</summary>
/// <param name="Begin">Returns a row if the record now has the token and no answer.</param>
/// <param name="Keep">Returns a row if the answer was stored. The record stays locked until the transaction ends.</param>
internal sealed record AnswerStatements(string Begin, string Keep);

using Microsoft.EntityFrameworkCore;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Answers;

/// <summary>
/// The record that the store has begun for a request, as its fenced transaction sees it. If the transaction does not find it, it has other
/// tables than the store, such as those of a tenant. A repeated request would then not find the answer.
/// </summary>
internal static class BegunRecord
{
    private const string IsOfRequest = "name = @name AND token = @token";

    /// <summary>Puts the answer into the record.</summary>
    /// <exception cref="LockLostException">A later request with the same key has begun.</exception>
    /// <exception cref="InvalidOperationException">The record is not there.</exception>
    public static async Task WriteAsync(TransactionWatch watch, AnswerToKeep answer, CancellationToken cancellationToken)
    {
        const string Write = $"UPDATE {{table}} SET answer = @answer WHERE {IsOfRequest};\nSELECT token FROM {{table}} WHERE name = @name";
        var token = (long?)(await SendAsync(watch, Write, answer, cancellationToken).ConfigureAwait(false))?[0];
        if (token > answer.Token.Value)
            throw new LockLostException(answer.Name, $"The answer of '{answer.Name}' was refused: a request with a later token than {answer.Token} has begun.");
        if (token != answer.Token.Value)
        {
            var name = watch.Context.GetType().Name;
            throw new InvalidOperationException(
                $"The {name} of this request uses another database or other tables than a {name} in a new scope, where repeated requests look for "
                + "the answer. Choose them by something that flows with the request, such as IHttpContextAccessor, and not by a scoped service.");
        }
    }

    /// <summary>Takes the answer out of the record again, unless the handler has stored another.</summary>
    public static Task ClearAsync(TransactionWatch watch, AnswerToKeep answer) =>
        SendAsync(watch, $"UPDATE {{table}} SET answer = NULL WHERE {IsOfRequest} AND answer = @answer", answer, CancellationToken.None);

    private static Task<object[]?> SendAsync(TransactionWatch watch, string statements, AnswerToKeep answer, CancellationToken cancellationToken)
    {
        var (table, session) = (watch.Tables.Answers, new SqlSession(watch.Connection, watch.Local));
        session.CommandTimeout = watch.Context.Database.GetCommandTimeout();
        SqlValue[] values = [new("@name", table.Key(answer.Name)), new("@token", answer.Token.Value), new("@answer", answer.Answer.ToArray())];
        return table.UseAsync(session, () => session.FindAsync(table.Fill(statements), values, cancellationToken), cancellationToken);
    }
}

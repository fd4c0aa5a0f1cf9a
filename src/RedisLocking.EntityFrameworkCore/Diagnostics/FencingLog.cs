using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Diagnostics;

/// <summary>What fencing logs about a request, in the category of its adapter. The ids are stable, because alerts may use them.</summary>
internal static partial class FencingLog
{
    private const string OwnTransactions =
        "remove [Fenced], and use AddFence<TContext>() or GuardOwnTransactions alone. That fences only under [Locked], and not under [Idempotent]";

    [LoggerMessage(101, LogLevel.Warning,
        "{Request} commits a transaction of {Context} inside its fenced one. That commit only releases a savepoint, so an event or a mail that "
        + "follows it may announce data that is never committed. To commit for real, " + OwnTransactions)]
    public static partial void InnerCommit(ILogger logger, string request, string context);

    [LoggerMessage(102, LogLevel.Warning,
        "{Request} has answered with an error, so its fenced transaction discards what it has written with {Context}, such as a count of failed "
        + "logins. To keep such writes, " + OwnTransactions)]
    public static partial void WritesDiscarded(ILogger logger, string request, string context);

    [LoggerMessage(103, LogLevel.Warning,
        "{Request} sends raw SQL through a second {Context}, beside its fenced transaction. If that SQL writes, the fence does not cover it. "
        + "Use the context of the request's scope")]
    public static partial void RawSqlBeside(ILogger logger, string request, string context);

    [LoggerMessage(104, LogLevel.Warning,
        "{Request} saves a {Entity} that was loaded before its lock, so it may overwrite what an earlier holder has written since. Load it under "
        + "the lock, after ChangeTracker.Clear(), or load it with AsNoTracking() before the lock")]
    public static partial void LoadedBeforeLock(ILogger logger, string request, string entity);

    [LoggerMessage(105, LogLevel.Warning,
        "{Request} sends SQL through {Context} that controls a transaction, changes the schema, calls a procedure, or cannot get a transaction. "
        + "Its lease is checked before that SQL, but not together with its writes. If the SQL allows it, begin a transaction with "
        + "Database.BeginTransaction(), and commit it there")]
    public static partial void UnguardedSql(ILogger logger, string request, string context);

    [LoggerMessage(106, LogLevel.Warning,
        "{Request} writes with {Context} under a reader's lock or a permit. Such a write is not fenced, because the holders would refuse each "
        + "other's tokens. Take a mutex or the writer's lock")]
    public static partial void ManyHolders(ILogger logger, string request, string context);

    [LoggerMessage(107, LogLevel.Warning,
        "Fencing has replaced the transaction manager {Manager} of {Context}, because a context can have only one. Remove that library's "
        + "manager, or guard with SqlFence in place of AddFencing")]
    public static partial void ManagerReplaced(ILogger logger, string manager, string context);

    [LoggerMessage(109, LogLevel.Warning,
        "{Request} commits with {Context} for the second time under one lease. If a later holder comes between two commits, the first stays and "
        + "the second is refused, so the work is cut in half. Put the writes into one transaction, or add [Fenced]")]
    public static partial void SecondCommit(ILogger logger, string request, string context);

    [LoggerMessage(110, LogLevel.Warning,
        "{Request} writes with {Context} after a read that its lease had not claimed, so an earlier holder may have written in between. It has "
        + "read through a read-only connection, in a transaction that was rolled back, or after SQL that EF Core does not see had changed the "
        + "schema. Read what you change through the context that writes, after its tenant is chosen")]
    public static partial void ReadUnclaimed(ILogger logger, string request, string context);

    [LoggerMessage(111, LogLevel.Warning,
        "{Request} has opened the connection of {Context} itself, as Dapper does. A write that bypasses EF Core is not fenced, nor is a read in "
        + "a TransactionScope, after SQL that changes the schema, or on a connection that was open before the lock. Only if it sends one of these, "
        + "call Database.BeginTransaction() first, and pass GetDbTransaction() to the command")]
    public static partial void ConnectionOpened(ILogger logger, string request, string context);

    [LoggerMessage(112, LogLevel.Warning,
        "{Request} sends SQL through {Context} to a database without the fence table, so that SQL is not fenced. Add a migration, and apply it")]
    public static partial void NoFenceTable(ILogger logger, string request, string context);

    [LoggerMessage(113, LogLevel.Warning,
        "{Request} has ended before a {Context} that it had used is saved, so that save is not fenced. Only the context of the request's scope "
        + "keeps the lock. Save before the handler returns, or take the lock in the background work")]
    public static partial void SavedAfterRequest(ILogger logger, string request, string context);

    [LoggerMessage(114, LogLevel.Information, "{Context} runs without its fence, because the test has given it a provider or options that cannot be fenced")]
    public static partial void NotFencedInTest(ILogger logger, string context);

    [LoggerMessage(115, LogLevel.Warning, "A statement on the fence table has failed in {Request}. {Remedy}")]
    public static partial void StatementFailed(ILogger logger, string request, string remedy);

    [LoggerMessage(116, LogLevel.Warning,
        "{Request} reads with {Context} for the second time under a reader's lock. That lock is not fenced, so a paused writer can commit between the "
        + "two reads. If they must agree, pass RepeatableRead or Snapshot to BeginTransaction, and read in that one transaction")]
    public static partial void SecondRead(ILogger logger, string request, string context);

    [LoggerMessage(117, LogLevel.Warning,
        "{Request} sends a command through {Context} while another context reads the rows that a write returns. The fence commits that write only "
        + "after its last row, so the command does not see it, or waits for it. Call ToListAsync() before the loop")]
    public static partial void BesideStreamedWrite(ILogger logger, string request, string context);

    [LoggerMessage(118, LogLevel.Warning,
        "{Request} has failed, because SET TRANSACTION came after the query that the fence sends in GetDbTransaction() of {Context}. Pass the "
        + "isolation level to BeginTransaction")]
    public static partial void SettingCameLate(ILogger logger, string request, string context);

    [LoggerMessage(119, LogLevel.Warning,
        "{Request} got no connection for the claim that {Context} commits outside of its TransactionScope. Enlarge the pool. If other code "
        + "has used that scope first, the request needs two connections. A query of the context before the scope prevents that")]
    public static partial void NoConnectionForClaim(ILogger logger, string request, string context);

    [LoggerMessage(121, LogLevel.Warning,
        "{Assembly} uses {Opener}, so it may open connections besides that of {Context}. The fence does not cover their SQL. If such SQL runs under "
        + "a lock, send it through the context's connection and GetDbTransaction(), or guard its transaction with SqlFence. After that check, set the "
        + "log level of this category to None")]
    public static partial void OtherConnections(ILogger logger, string assembly, string opener, string context);
}

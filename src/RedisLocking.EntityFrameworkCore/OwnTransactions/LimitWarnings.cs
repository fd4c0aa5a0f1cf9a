using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Notices that the commands of one context meet a limit of the fence, and warns once for each endpoint or type of message.</summary>
/// <param name="context">The name of the context.</param>
internal sealed class LimitWarnings(string context)
{
    private static readonly ConditionalWeakTable<ILockLease, object> FirstSnapshots = [];

    private bool _wasHandedOut;

    /// <summary>Explains the failure of a statement on the fence table. Returns null if the application would have met it without the fence.</summary>
    /// <remarks>The numbers are those of MySQL and of SQL Server. PostgreSQL reports the conflicts of SERIALIZABLE from the file predicate.c.</remarks>
    public static string? FindRemedy(DbException failure) => (failure.SqlState, failure.Data["Server Error Code"] ?? failure.Data["HelpLink.EvtID"]) switch
    {
        ("42501", _) or (_, 1142 or 1143 or "229") => "The context needs the permission to write that table, even for a request that only reads",
        ("22P05", _) => "The encoding of the database lacks a character of the lock's name. Add |hash to the placeholder that has it",
        ("40001", _) when failure.Data["File"] is not (null or "predicate.c") =>
            "At REPEATABLE READ and above, that happens if another holder has claimed the lock since the transaction's first read. Run the request again",
        _ when HasWaited(failure) =>
            "It has probably waited for the transaction of an earlier holder, which the option IdleLimit ends. On SQLite, it waits for any writer",
        _ => null,
    };

    /// <summary>Call it before a command.</summary>
    public void CheckCommand(List<HeldLock> locks, GuardedTransaction? transaction, FenceSteps steps)
    {
        if (steps.HasFlag(FenceSteps.WarnOfManyHolders))
            RunningRequest.Innermost?.WarnOnce(FencingLog.ManyHolders, context);
        if (steps.HasFlag(FenceSteps.WarnOfUnguardedSql))
            ReportUnguardedSql();

        // A pause between two commits can leave the first without the second.
        if (steps.HasFlag(FenceSteps.NoteWrite))
            WarnOfOther(static other => other.HasCommitted, FencingLog.SecondCommit);
        WarnOfOther(static other => other is { IsStreamed: true, IsOpen: true }, FencingLog.BesideStreamedWrite);

        void WarnOfOther(Predicate<GuardedTransaction> matches, Action<ILogger, string, string> warning) =>
            locks.Find(held => held.WrittenIn is { } other && other != transaction && matches(other))?.Request.WarnOnce(warning, context);
    }

    /// <summary>Call it before a read that is not fenced. One outside of a snapshot counts as a snapshot of its own.</summary>
    public void CheckRead(GuardedTransaction? transaction)
    {
        if (RunningRequest.Find(static request => request is { Lease: not null, Policy.Mode: LockMode.Read }) is not { Lease: { } lease } reader)
            return;

        var snapshot = transaction is { IsOpen: true, HasSnapshot: true } ? transaction.Identity : new object();
        if (!FirstSnapshots.GetOrAdd(lease, snapshot).Equals(snapshot))
            reader.WarnOnce(FencingLog.SecondRead, context);
    }

    /// <summary>Call it when the claims of a write are checked.</summary>
    public void CheckWrite(IEnumerable<HeldLock> locks) =>
        locks.FirstOrDefault(held => held.HasReadUnclaimed)?.Request.WarnOnce(FencingLog.ReadUnclaimed, context);

    /// <summary>Call it when the fence has sent a query in <c>GetDbTransaction</c>.</summary>
    public void NoteHandedOut() => _wasHandedOut = true;

    public void CheckEnd(RunningRequest request)
    {
        if (Interlocked.Exchange(ref _wasHandedOut, false) && request.Failure?.GetBaseException() is DbException { SqlState: "25001" } late
            && late.Message.Contains("SET TRANSACTION", StringComparison.Ordinal))
        {
            request.WarnOnce(FencingLog.SettingCameLate, context);
        }
    }

    public void ReportUnguardedSql() => RunningRequest.Innermost?.WarnOnce(FencingLog.UnguardedSql, context);

    // The drivers have no common code for it. SQLite says that the database is locked.
    private static bool HasWaited(DbException failure) =>
        failure.InnerException is TimeoutException || failure.SqlState is "55P03" or "57014"
        || failure.Message.Contains("timeout", StringComparison.OrdinalIgnoreCase) || failure.Message.Contains("is locked", StringComparison.Ordinal);
}

using System.Data.Common;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Notices that the commands of one context meet a limit of the fence, and warns once for each endpoint or type of message.</summary>
/// <param name="context">The name of the context.</param>
internal sealed class LimitWarnings(string context)
{
    // Of PostgreSQL: SET TRANSACTION must come before any query.
    private const string TransactionIsActive = "25001";

    private RunningRequest? _reader;

    /// <summary>Call it before a command.</summary>
    public void CheckCommand(List<HeldLock> locks, GuardedTransaction? transaction, FenceSteps steps)
    {
        if (steps.HasFlag(FenceSteps.WarnOfManyHolders))
            RunningRequest.Innermost?.WarnOnce(FencingLog.ManyHolders, context);
        if (steps.HasFlag(FenceSteps.WarnOfUnguardedSql))
            ReportUnguardedSql();
        if (steps.HasFlag(FenceSteps.NoteRead))
            NoteRead();

        // A pause between two commits can leave the first without the second.
        if (steps.HasFlag(FenceSteps.NoteWrite))
            WarnOfOther(static other => other.HasCommitted, FencingLog.SecondCommit);
        WarnOfOther(static other => other is { IsStreamed: true, IsOpen: true }, FencingLog.BesideStreamedWrite);

        void WarnOfOther(Predicate<GuardedTransaction> matches, Action<ILogger, string, string> warning) =>
            locks.Find(held => held.WrittenIn is { } other && other != transaction && matches(other))?.Request.WarnOnce(warning, context);
    }

    /// <summary>Call it when the claims of a write are checked.</summary>
    public void CheckWrite(IEnumerable<HeldLock> locks) =>
        locks.FirstOrDefault(held => held.HasReadUnclaimed)?.Request.WarnOnce(FencingLog.ReadUnclaimed, context);

    public void CheckEnd(RunningRequest request)
    {
        if (request.Failure is DbException { SqlState: TransactionIsActive } && HeldLock.Of(request).Any())
            request.WarnOnce(FencingLog.SettingCameLate, context);
    }

    public void ReportUnguardedSql() => RunningRequest.Innermost?.WarnOnce(FencingLog.UnguardedSql, context);

    public void Forget() => _reader = null;

    private void NoteRead()
    {
        var reader = RunningRequest.Find(static request => request is { Lease: not null, Policy.Mode: LockMode.Read });
        if (reader == _reader)
            reader?.WarnOnce(FencingLog.SecondRead, context);
        _reader = reader;
    }
}

using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>Decides which fence applies to a command, and what that fence does before it. Nothing here has a side effect.</summary>
internal static class CommandRules
{
    /// <summary>A fenced handler has guarded its locks itself, so <c>GuardOwnTransactions</c> leaves its database alone.</summary>
    public static FenceSteps Decide(CommandFacts command) =>
        OfGuard(command)
        | When(command.Effect is not (SqlEffect.Read or SqlEffect.Write) && command.Source is not CommandSource.ValueGenerator, FenceSteps.ForgetPlace)
        | When(!command.IsCovered && command.Effect is not SqlEffect.Setting, Warnings(command) | OfClaims(command));

    // FromSql counts as a write, because it can be UPDATE … RETURNING.
    private static FenceSteps OfGuard(CommandFacts command)
    {
        var isQuery = command.Source is CommandSource.LinqQuery or CommandSource.ValueGenerator;
        return When(command.IsGuarded, FenceSteps.CheckGuard) | command switch
        {
            { IsBesideHandler: true } when !isQuery => FenceSteps.RefuseBeside,
            { IsGuarded: true } => When(!isQuery || command.HasRawSql, FenceSteps.CheckWrite),
            _ => When(command is { IsBesideHandler: true, HasRawSql: true }, FenceSteps.WarnOfSqlBeside),
        };
    }

    private static FenceSteps Warnings(CommandFacts command) => !command.HasLocks
        ? When(command.HasLease && command.Effect.Writes(), FenceSteps.WarnOfManyHolders)
            | When(command is { HasLease: true, Effect: SqlEffect.Read or SqlEffect.RawQuery }, FenceSteps.NoteRead)
        : When(command is { Effect: >= SqlEffect.First } or { Effect: SqlEffect.Standalone, Transaction: TransactionKind.None }, FenceSteps.WarnOfUnguardedSql)
            | When(command.Source is CommandSource.SaveChanges, FenceSteps.WarnOfOldEntities)
            | When(command.Effect is SqlEffect.Write or SqlEffect.RawWrite, FenceSteps.NoteWrite);

    private static FenceSteps OfClaims(CommandFacts command) => command switch
    {
        { HasLocks: true, Transaction: TransactionKind.None } => WithoutTransaction(command),
        { Transaction: not TransactionKind.None } when command.HasLocks || command.TransactionHasLocks => InTransaction(command),
        _ => FenceSteps.None,
    };

    private static FenceSteps WithoutTransaction(CommandFacts command) => command.Effect switch
    {
        SqlEffect.Maintenance or SqlEffect.PartialRollback => FenceSteps.None,
        >= SqlEffect.Standalone => FenceSteps.RecheckToken,
        SqlEffect.Read => command.HasWriterBeside ? FenceSteps.LeaveToWriter : FenceSteps.RecordToken,
        _ => FenceSteps.RecordToken | FenceSteps.BeginTransaction
            | When(command.Source is not (CommandSource.LinqQuery or CommandSource.FromSqlQuery), FenceSteps.LimitIdleTime)
            | When(command.Effect is not SqlEffect.Write, FenceSteps.WatchForCommit),
    };

    private static FenceSteps InTransaction(CommandFacts command) => FenceSteps.Depend | command switch
    {
        { Effect: SqlEffect.First, Transaction: TransactionKind.OfContext } => FenceSteps.None,
        { Effect: SqlEffect.PartialRollback } =>
            FenceSteps.ForgetHeld | When(command.Transaction is not TransactionKind.OfContext, FenceSteps.WarnOfUnguardedSql),
        { Effect: SqlEffect.Read } => command.Transaction is TransactionKind.OfScope ? FenceSteps.LockRow : FenceSteps.RecordToken,
        { Effect: SqlEffect.Write, Transaction: TransactionKind.OfContext } => FenceSteps.Reopen | FenceSteps.RecordToken,
        _ => FenceSteps.Reopen | FenceSteps.LockRow | When(command.Effect is SqlEffect.Unguardable, FenceSteps.ForgetHeld),
    };

    private static FenceSteps When(bool applies, FenceSteps steps) => applies ? steps : FenceSteps.None;
}

using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>Determines which fence applies to a command, and which steps that fence performs before the command. All methods are pure functions.</summary>
internal static class CommandRules
{
    /// <summary>
    /// Returns the steps for a command. The automatic fence skips the database of a <c>[Fenced]</c> handler, whose guard has already checked the tokens.
    /// </summary>
    public static FenceSteps Decide(CommandFacts command)
    {
        var isPlainReadOrWrite = command.Effect is SqlEffect.Read or SqlEffect.Write;
        var mayChangeSchema = !isPlainReadOrWrite && command.Source is not CommandSource.ValueGenerator;
        var needsAutomaticFence = !command.IsCovered && command.Effect is not SqlEffect.Setting;
        return GetGuardSteps(command)
            | When(mayChangeSchema, FenceSteps.ForgetSchema)
            | When(needsAutomaticFence, GetWarningSteps(command) | GetTokenSteps(command));
    }

    // FromSql is treated as a write, because its SQL can be UPDATE … RETURNING.
    private static FenceSteps GetGuardSteps(CommandFacts command)
    {
        var isQuery = command.Source is CommandSource.LinqQuery or CommandSource.ValueGenerator;
        return When(command.IsGuarded, FenceSteps.CheckGuard) | command switch
        {
            { IsOutsideFencedTransaction: true } when !isQuery => FenceSteps.RejectOutsideFencedTransaction,
            { IsGuarded: true } => When(!isQuery || command.HasRawSql, FenceSteps.CheckWrite),
            _ => When(command is { IsOutsideFencedTransaction: true, HasRawSql: true }, FenceSteps.WarnOfSqlOutsideFencedTransaction),
        };
    }

    private static FenceSteps GetWarningSteps(CommandFacts command)
    {
        if (!command.HasLocks)
        {
            return When(command.HasLease && command.Effect.Writes(), FenceSteps.WarnOfManyHolders)
                | When(command is { HasLease: true, Effect: SqlEffect.Read or SqlEffect.RawQuery }, FenceSteps.TrackRead);
        }

        var isUnguarded = command is { Effect: >= SqlEffect.First } or { Effect: SqlEffect.Standalone, Transaction: TransactionKind.None };
        return When(isUnguarded, FenceSteps.WarnOfUnguardedSql)
            | When(command.Source is CommandSource.SaveChanges, FenceSteps.WarnOfOldEntities)
            | When(command.Effect is SqlEffect.Write or SqlEffect.RawWrite, FenceSteps.TrackWrite);
    }

    private static FenceSteps GetTokenSteps(CommandFacts command) => command switch
    {
        { HasLocks: true, Transaction: TransactionKind.None } => GetAutocommitSteps(command),
        { Transaction: not TransactionKind.None } when command.HasLocks || command.TransactionHasLocks => GetTransactionSteps(command),
        _ => FenceSteps.None,
    };

    private static FenceSteps GetAutocommitSteps(CommandFacts command) => command.Effect switch
    {
        SqlEffect.Maintenance or SqlEffect.PartialRollback => FenceSteps.None,
        >= SqlEffect.Standalone => FenceSteps.RecheckToken,
        SqlEffect.Read => command.HasOtherWriter ? FenceSteps.LeaveToWriter : FenceSteps.RecordToken,
        _ => FenceSteps.RecordToken | FenceSteps.BeginTransaction
            | When(command.Source is not (CommandSource.LinqQuery or CommandSource.FromSqlQuery), FenceSteps.LimitIdleTime)
            | When(command.Effect is not SqlEffect.Write, FenceSteps.WatchForCommit),
    };

    private static FenceSteps GetTransactionSteps(CommandFacts command) => FenceSteps.Depend | command switch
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

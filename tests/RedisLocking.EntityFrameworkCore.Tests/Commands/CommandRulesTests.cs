using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Commands;

namespace RedisLocking.EntityFrameworkCore.Tests.Commands;

/// <summary>
/// Tests <see cref="CommandRules"/> with every combination of facts. Each test checks one documented rule, and lists the commands that violate it.
/// </summary>
[Tier.Unit]
public sealed class CommandRulesTests
{
    private const int BooleanFactCount = 7;
    private const FenceSteps OpenTransactionSteps = FenceSteps.DependOnLocks | FenceSteps.RestartTransaction | FenceSteps.LockRow | FenceSteps.ForgetRowLocks;
    private const FenceSteps HiddenTransactionSteps = FenceSteps.BeginTransaction | FenceSteps.LimitIdleTime | FenceSteps.WatchForCommit;

    // Each bit of the counter sets one Boolean fact.
    private static readonly (CommandFacts Facts, FenceSteps Steps)[] AllCommands =
    [
        .. from source in Enum.GetValues<CommandSource>().Distinct()
           from effect in Enum.GetValues<SqlEffect>()
           from transaction in Enum.GetValues<TransactionKind>()
           from bits in Enumerable.Range(0, 1 << BooleanFactCount)
           let facts = new CommandFacts(source, HasRawSql: (bits & 1) != 0)
           {
               IsGuarded = (bits & 2) != 0,
               HasLease = (bits & 4) != 0,
               HasLocks = (bits & 8) != 0,
               TransactionHasLocks = (bits & 16) != 0,
               HasOtherWriter = (bits & 32) != 0,
               CanCombine = (bits & 64) != 0,
               Effect = effect,
               Transaction = transaction,
           }
           select (facts, CommandRules.Decide(facts)),
    ];

    [Fact]
    public void Every_fence_step_applies_to_at_least_one_command() =>
        Enum.GetValues<FenceSteps>().Where(step => !AllCommands.Any(command => command.Steps.HasFlag(step))).ShouldBeEmpty();

    [Fact]
    public void Command_without_a_lease_is_not_fenced() => AssertRule(
        facts => facts is { HasLease: false, HasLocks: false, TransactionHasLocks: false },
        steps => (steps & ~FenceSteps.ClearKnownRows) == FenceSteps.None);

    [Fact]
    public void Guarded_transaction_differs_only_in_keeping_its_row_locks_and_in_never_being_restarted()
    {
        var differences = from command in AllCommands
                          where command.Facts.IsGuarded
                          select command.Steps ^ CommandRules.Decide(command.Facts with { IsGuarded = false });

        differences.Aggregate((all, next) => all | next).ShouldBe(FenceSteps.SkipLockedRows | FenceSteps.RestartTransaction);
        AssertRule(facts => facts.IsGuarded, steps => !steps.HasFlag(FenceSteps.RestartTransaction));
        AssertRule(facts => !facts.IsGuarded, steps => !steps.HasFlag(FenceSteps.SkipLockedRows));
    }

    [Fact]
    public void No_token_is_recorded_for_a_setting() =>
        AssertRule(facts => facts.Effect is SqlEffect.Setting, steps => (steps & ~FenceSteps.ClearKnownRows) == FenceSteps.None);

    [Fact]
    public void Token_is_recorded_before_every_locked_read_and_write()
    {
        AssertRule(facts => facts.HasLocks && MayWrite(facts), RecordsToken);
        AssertRule(facts => facts.HasLocks && facts.Effect is SqlEffect.Read, steps => RecordsToken(steps) != steps.HasFlag(FenceSteps.DeferToOtherWriter));
        AssertRule(facts => !facts.HasOtherWriter, steps => !steps.HasFlag(FenceSteps.DeferToOtherWriter));
    }

    [Fact]
    public void Locked_write_commits_only_in_a_transaction_that_checks_the_fence_rows() => AssertRule(
        facts => facts.HasLocks && MayWrite(facts),
        steps => steps.HasFlag(FenceSteps.DependOnLocks) != steps.HasFlag(FenceSteps.BeginTransaction));

    [Fact]
    public void Fence_rows_are_locked_before_a_write_whose_commit_might_bypass_EF_Core() => AssertRule(
        facts => facts.HasLocks && facts is { Transaction: TransactionKind.Exposed or TransactionKind.OfScope, Effect: >= SqlEffect.Write }
            or { Transaction: TransactionKind.OfContext, Effect: > SqlEffect.Write and not SqlEffect.MustRunFirst },
        steps => steps.HasFlag(FenceSteps.LockRow));

    [Fact]
    public void Fence_rows_are_not_locked_before_a_commit_that_EF_Core_sends() =>
        AssertRule(facts => facts is { Transaction: TransactionKind.OfContext, Effect: <= SqlEffect.Write }, steps => !steps.HasFlag(FenceSteps.LockRow));

    [Fact]
    public void Transaction_steps_apply_only_to_the_matching_transaction_kind()
    {
        AssertRule(facts => facts.Transaction is TransactionKind.None, steps => (steps & OpenTransactionSteps) == FenceSteps.None);
        AssertRule(
            facts => facts.Transaction is not TransactionKind.None,
            steps => (steps & (HiddenTransactionSteps | FenceSteps.RecheckToken)) == FenceSteps.None);
        AssertRule(_ => true, steps => steps.HasFlag(FenceSteps.DependOnLocks) || (steps & OpenTransactionSteps) == FenceSteps.None);
    }

    [Fact]
    public void Only_a_write_gets_a_hidden_transaction_and_a_streamed_write_has_no_idle_limit()
    {
        AssertRule(facts => !MayWrite(facts), steps => (steps & HiddenTransactionSteps) == FenceSteps.None);
        AssertRule(facts => facts.Source is CommandSource.LinqQuery or CommandSource.FromSqlQuery, steps => !steps.HasFlag(FenceSteps.LimitIdleTime));
    }

    [Fact]
    public void Only_a_generated_command_without_a_transaction_is_combined_with_the_fence()
    {
        AssertRule(facts => !facts.CanCombine || facts.HasRawSql || facts.Transaction is not TransactionKind.None, steps => !IsCombined(steps));
        AssertRule(facts => facts.Effect is not (SqlEffect.Read or SqlEffect.Write), steps => !IsCombined(steps));
        AssertRule(_ => true, steps => !IsCombined(steps) || steps.HasFlag(FenceSteps.RecordToken));

        static bool IsCombined(FenceSteps steps) => steps.HasFlag(FenceSteps.Combine);
    }

    [Fact]
    public void Write_that_cannot_be_fenced_logs_a_warning()
    {
        AssertRule(
            facts => facts.HasLocks && facts.Effect is SqlEffect.Unguardable or SqlEffect.MustRunFirst,
            steps => steps.HasFlag(FenceSteps.WarnOfUnguardedSql));
        AssertRule(
            facts => facts.HasLocks && facts.Effect.Writes(),
            steps => (steps & (FenceSteps.DependOnLocks | FenceSteps.BeginTransaction | FenceSteps.WarnOfUnguardedSql)) != FenceSteps.None);
        AssertRule(
            facts => facts is { HasLease: true, HasLocks: false } && facts.Effect.Writes(),
            steps => steps.HasFlag(FenceSteps.WarnOfSharedLock));
    }

    [Fact]
    public void Only_reads_under_an_unfenced_lease_are_tracked()
    {
        AssertRule(facts => facts is { HasLease: true, HasLocks: false, Effect: SqlEffect.Read }, TracksRead);
        AssertRule(facts => facts.HasLocks || facts.Effect.Writes(), steps => !TracksRead(steps));

        static bool TracksRead(FenceSteps steps) => steps.HasFlag(FenceSteps.TrackRead);
    }

    [Fact]
    public void No_fence_statement_precedes_a_statement_that_must_be_first_in_its_transaction() => AssertRule(
        facts => facts is { Effect: SqlEffect.Setting } or { Effect: SqlEffect.MustRunFirst, Transaction: TransactionKind.OfContext },
        steps => !RecordsToken(steps) && !steps.HasFlag(FenceSteps.RestartTransaction));

    [Fact]
    public void Raw_SQL_that_can_switch_tenants_makes_the_next_command_check_the_token_again() => AssertRule(
        facts => facts is { Source: CommandSource.ExecuteSqlRaw or CommandSource.FromSqlQuery, Effect: not (SqlEffect.Read or SqlEffect.Write) },
        steps => steps.HasFlag(FenceSteps.ClearKnownRows));

    private static bool RecordsToken(FenceSteps steps) => (steps & (FenceSteps.RecordToken | FenceSteps.LockRow)) != FenceSteps.None;

    private static bool MayWrite(CommandFacts facts) => facts.Effect is SqlEffect.Write or SqlEffect.RawQuery or SqlEffect.RawWrite;

    private static void AssertRule(Func<CommandFacts, bool> applies, Func<FenceSteps, bool> isSatisfied)
    {
        var commands = AllCommands.Where(command => applies(command.Facts)).ToList();
        commands.ShouldNotBeEmpty();

        // A few examples keep the failure message short.
        commands.Where(command => !isSatisfied(command.Steps)).Take(3).ShouldBeEmpty();
    }
}

using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Commands;

namespace RedisLocking.EntityFrameworkCore.Tests.Commands;

/// <summary>
/// Tests <see cref="CommandRules"/> with every combination of facts. Each test checks one documented rule, and lists the commands that violate it.
/// </summary>
[Tier.Unit]
public sealed class CommandRulesTests
{
    private const FenceSteps OfGuard = FenceSteps.CheckGuard | FenceSteps.RefuseBeside | FenceSteps.WarnOfSqlBeside | FenceSteps.CheckWrite;
    private const FenceSteps OfOpenTransaction = FenceSteps.Depend | FenceSteps.Reopen | FenceSteps.LockRow | FenceSteps.ForgetHeld;
    private const FenceSteps OfHiddenTransaction = FenceSteps.BeginTransaction | FenceSteps.LimitIdleTime | FenceSteps.WatchForCommit;

    private static readonly (CommandFacts Facts, FenceSteps Steps)[] All =
    [
        .. from source in Enum.GetValues<CommandSource>().Distinct()
           from effect in Enum.GetValues<SqlEffect>()
           from transaction in Enum.GetValues<TransactionKind>()
           from bits in Enumerable.Range(0, 256)
           let facts = new CommandFacts(source, HasRawSql: (bits & 1) != 0)
           {
               IsGuarded = (bits & 2) != 0,
               IsBesideHandler = (bits & 4) != 0,
               IsCovered = (bits & 8) != 0,
               HasLease = (bits & 16) != 0,
               HasLocks = (bits & 32) != 0,
               TransactionHasLocks = (bits & 64) != 0,
               HasWriterBeside = (bits & 128) != 0,
               Effect = effect,
               Transaction = transaction,
           }
           select (facts, CommandRules.Decide(facts)),
    ];

    [Fact]
    public void Every_step_is_taken_for_some_command() =>
        Enum.GetValues<FenceSteps>().Where(step => !All.Any(command => command.Steps.HasFlag(step))).ShouldBeEmpty();

    [Fact]
    public void A_command_without_a_lease_or_a_guard_is_left_alone() => Check(
        facts => facts is { IsGuarded: false, IsBesideHandler: false, HasLease: false, HasLocks: false, TransactionHasLocks: false },
        steps => (steps & ~FenceSteps.ForgetPlace) == FenceSteps.None);

    [Fact]
    public void Every_command_of_a_guarded_transaction_notices_its_failure() =>
        Check(facts => facts.IsGuarded, steps => steps.HasFlag(FenceSteps.CheckGuard));

    [Fact]
    public void What_may_write_in_a_guarded_transaction_is_checked() =>
        Check(
            facts => facts is { IsGuarded: true, IsBesideHandler: false } && (facts.HasRawSql || !IsQuery(facts)),
            steps => steps.HasFlag(FenceSteps.CheckWrite));

    [Fact]
    public void A_second_context_beside_a_fenced_handler_may_only_query()
    {
        Check(facts => facts.IsBesideHandler && !IsQuery(facts), steps => steps.HasFlag(FenceSteps.RefuseBeside));
        Check(facts => !facts.IsBesideHandler || IsQuery(facts), steps => !steps.HasFlag(FenceSteps.RefuseBeside));
        Check(
            facts => facts is { IsBesideHandler: true, IsGuarded: false, HasRawSql: true } && IsQuery(facts),
            steps => steps.HasFlag(FenceSteps.WarnOfSqlBeside));
    }

    [Fact]
    public void Nothing_is_claimed_for_a_setting_or_in_the_database_of_a_fenced_handler() =>
        Check(facts => facts.IsCovered || facts.Effect is SqlEffect.Setting, steps => (steps & ~OfGuard & ~FenceSteps.ForgetPlace) == FenceSteps.None);

    [Fact]
    public void Rows_are_read_and_written_only_after_a_claim()
    {
        Check(facts => IsLocked(facts) && MayWrite(facts), Claims);
        Check(facts => IsLocked(facts) && facts.Effect is SqlEffect.Read, steps => Claims(steps) != steps.HasFlag(FenceSteps.LeaveToWriter));
        Check(facts => !facts.HasWriterBeside, steps => !steps.HasFlag(FenceSteps.LeaveToWriter));
    }

    [Fact]
    public void A_write_commits_only_in_a_transaction_that_checks_the_rows() => Check(
        facts => IsLocked(facts) && MayWrite(facts),
        steps => steps.HasFlag(FenceSteps.Depend) != steps.HasFlag(FenceSteps.BeginTransaction));

    [Fact]
    public void The_rows_are_held_before_a_write_whose_commit_EF_may_not_see() => Check(
        facts => IsLocked(facts) && facts is { Transaction: TransactionKind.HandedOut or TransactionKind.OfScope, Effect: >= SqlEffect.Write }
            or { Transaction: TransactionKind.OfContext, Effect: > SqlEffect.Write and not SqlEffect.First },
        steps => steps.HasFlag(FenceSteps.LockRow));

    [Fact]
    public void A_paused_holder_blocks_nobody_before_a_commit_that_EF_sends() =>
        Check(facts => facts is { Transaction: TransactionKind.OfContext, Effect: <= SqlEffect.Write }, steps => !steps.HasFlag(FenceSteps.LockRow));

    [Fact]
    public void No_step_needs_a_transaction_that_is_not_there()
    {
        Check(facts => facts.Transaction is TransactionKind.None, steps => (steps & OfOpenTransaction) == FenceSteps.None);
        Check(facts => facts.Transaction is not TransactionKind.None, steps => (steps & (OfHiddenTransaction | FenceSteps.RecheckToken)) == FenceSteps.None);
        Check(_ => true, steps => steps.HasFlag(FenceSteps.Depend) || (steps & OfOpenTransaction) == FenceSteps.None);
    }

    [Fact]
    public void Only_a_write_gets_a_hidden_transaction_and_a_streamed_one_has_no_idle_limit()
    {
        Check(facts => !MayWrite(facts), steps => (steps & OfHiddenTransaction) == FenceSteps.None);
        Check(facts => facts.Source is CommandSource.LinqQuery or CommandSource.FromSqlQuery, steps => !steps.HasFlag(FenceSteps.LimitIdleTime));
    }

    [Fact]
    public void A_write_that_is_not_fenced_is_reported()
    {
        Check(facts => IsLocked(facts) && facts.Effect is SqlEffect.Unguardable or SqlEffect.First, steps => steps.HasFlag(FenceSteps.WarnOfUnguardedSql));
        Check(
            facts => IsLocked(facts) && facts.Effect.Writes(),
            steps => (steps & (FenceSteps.Depend | FenceSteps.BeginTransaction | FenceSteps.WarnOfUnguardedSql)) != FenceSteps.None);
        Check(
            facts => facts is { IsCovered: false, HasLease: true, HasLocks: false } && facts.Effect.Writes(),
            steps => steps.HasFlag(FenceSteps.WarnOfManyHolders));
    }

    [Fact]
    public void Only_a_read_under_a_lease_that_is_not_fenced_is_counted()
    {
        Check(facts => facts is { IsCovered: false, HasLease: true, HasLocks: false, Effect: SqlEffect.Read }, Counts);
        Check(facts => facts.HasLocks || facts.Effect.Writes(), steps => !Counts(steps));

        static bool Counts(FenceSteps steps) => steps.HasFlag(FenceSteps.NoteRead);
    }

    [Fact]
    public void No_statement_of_ours_precedes_what_must_be_first_in_its_transaction() => Check(
        facts => facts is { Effect: SqlEffect.Setting } or { Effect: SqlEffect.First, Transaction: TransactionKind.OfContext },
        steps => !Claims(steps) && !steps.HasFlag(FenceSteps.Reopen));

    [Fact]
    public void Raw_SQL_that_can_choose_a_tenant_makes_the_next_command_look_again() => Check(
        facts => facts is { Source: CommandSource.ExecuteSqlRaw or CommandSource.FromSqlQuery, Effect: not (SqlEffect.Read or SqlEffect.Write) },
        steps => steps.HasFlag(FenceSteps.ForgetPlace));

    private static bool Claims(FenceSteps steps) => (steps & (FenceSteps.RecordToken | FenceSteps.LockRow)) != FenceSteps.None;

    private static bool MayWrite(CommandFacts facts) => facts.Effect is SqlEffect.Write or SqlEffect.RawQuery or SqlEffect.RawWrite;

    private static bool IsQuery(CommandFacts facts) => facts.Source is CommandSource.LinqQuery or CommandSource.ValueGenerator;

    private static bool IsLocked(CommandFacts facts) => facts is { HasLocks: true, IsCovered: false };

    private static void Check(Func<CommandFacts, bool> applies, Func<FenceSteps, bool> holds)
    {
        var commands = All.Where(command => applies(command.Facts)).ToList();
        commands.ShouldNotBeEmpty();
        commands.Where(command => !holds(command.Steps)).Take(3).ShouldBeEmpty();
    }
}

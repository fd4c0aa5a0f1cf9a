using Microsoft.Data.SqlClient;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer.Scripted;

/// <summary>Tests how the errors of SQL Server are reported and retried.</summary>
[Tier.System]
public sealed class ErrorTests : ScriptedTest
{
    private const int UnknownTable = 208;
    private const int PermissionDenied = 229;
    private const int Deadlock = 1205;
    private const int LockTimeout = 1222;
    private const int ReadOnlyDatabase = 3906;
    private const int ServiceBusy = 40501;
    private const int UserError = 50000;
    private const string KeyDeadlock = "RedisLocking could not lock a row: the wait was part of a deadlock. Run the transaction again.";

    [Fact]
    public async Task Missing_fence_table_fails_a_save_before_it_writes()
    {
        Start();
        Endpoint.Reply("record", TdsReply.Error(UnknownTable));

        var failure = await Should.ThrowAsync<DbUpdateException>(() => RunLockedAsync(SaveAsync));

        failure.ToString().ShouldContain("Add a migration");
        Endpoint.Steps.ShouldBe("record");
    }

    [Fact]
    public async Task Read_only_database_can_be_read_under_a_lock()
    {
        Start();
        Endpoint.Reply("record", TdsReply.Error(ReadOnlyDatabase));

        await RunLockedAsync(ReadAsync);

        Endpoint.Steps.ShouldBe("record read");
    }

    [Fact]
    public async Task Missing_permission_on_SQL_Server_is_logged_with_its_remedy()
    {
        Start();
        Endpoint.Reply("record", TdsReply.Error(PermissionDenied));

        await Should.ThrowAsync<SqlException>(() => RunLockedAsync(ReadAsync));

        Log.Count("needs write permission").ShouldBe(1);
    }

    [Fact]
    public async Task Timeout_on_the_fence_row_is_logged_with_a_remedy_for_SQL_Server()
    {
        Start(provider: sqlServer => sqlServer.CommandTimeout(1));
        Endpoint.Reply("record", []);

        await Should.ThrowAsync<SqlException>(() => RunLockedAsync(ReadAsync));

        Log.Count("On SQL Server, end the blocking session").ShouldBe(1);
    }

    [Theory]
    [InlineData(Deadlock, "Deadlock victim")]
    [InlineData(UserError, KeyDeadlock)]
    public async Task Deadlock_while_recording_outside_of_a_transaction_is_retried(int number, string message)
    {
        Start();
        Endpoint.ReplyOnce("record", TdsReply.Error(number, message));
        Endpoint.Reply("check", TdsReply.NoRow);

        await RunLockedAsync(ReadAsync);

        Endpoint.Steps.ShouldBe("record check record read");
    }

    [Fact]
    public async Task Lost_lease_is_rejected_instead_of_waiting_for_its_fence_row()
    {
        StartWithRetries();
        Endpoint.Reply("check", TdsReply.Error(LockTimeout));

        await RunLockedAsync(async () =>
        {
            await ReadAsync();
            var lease = new LockLeaseAccessor().Lease!;
            await Scope.GetRequiredService<ILockAdministration>().ForceReleaseAsync(lease.Name);
            await lease.Lost.WaitForCancellationAsync();
            await Should.ThrowAsync<LockLostException>(SaveAsync);
        });

        Endpoint.Requests.Single(request => request.Step == "check").Sql.ShouldContain("NOWAIT");
        Endpoint.Steps.ShouldNotContain("write");
    }

    [Fact]
    public async Task Retrying_strategy_records_the_token_again_after_a_transient_error()
    {
        StartWithRetries();
        Endpoint.ReplyOnce("record", TdsReply.Error(ServiceBusy));

        await RunLockedAsync(ReadAsync);

        Endpoint.Steps.ShouldBe("record record read");
    }

    [Fact]
    public async Task Retrying_strategy_checks_the_token_again_after_a_deadlocked_save()
    {
        StartWithRetries();
        Endpoint.ReplyOnce("write", TdsReply.DeadlockInTransaction);

        await RunLockedAsync(SaveAsync);

        Endpoint.Steps.ShouldBe("record begin check write begin check write commit");
        Log.CountEvent(LogEventIds.SecondCommit).ShouldBe(0);
    }

    [Fact]
    public async Task Retrying_strategy_does_not_retry_a_rejected_token()
    {
        StartWithRetries();
        SimulateNewerHolder();

        await Should.ThrowAsync<LockLostException>(() => RunLockedAsync(SaveAsync));

        Endpoint.Steps.ShouldBe("record");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Retrying_strategy_retries_a_deadlock_on_the_application_lock_only_if_its_number_is_added(bool isAdded)
    {
        StartWithRetries(isAdded ? [UserError] : []);
        Endpoint.ReplyOnce("record", TdsReply.Error(UserError, KeyDeadlock));

        var failure = await Record.ExceptionAsync(() => Db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await RunLockedAsync(ReadAndSaveAsync);
            await transaction.CommitAsync();
        }));

        (failure is SqlException { Number: UserError }).ShouldBe(!isAdded);
        Endpoint.Steps.Contains("commit").ShouldBe(isAdded);
    }

    [Fact]
    public async Task Fenced_handler_that_catches_a_deadlock_sends_no_further_write()
    {
        StartWithRetries();
        Endpoint.ReplyOnce("read", TdsReply.DeadlockInTransaction);

        await Should.ThrowAsync<InvalidOperationException>(() => RunFencedAsync(async () =>
        {
            await Should.ThrowAsync<SqlException>(ReadAsync);
            await SaveAsync();
        }));

        Endpoint.Steps.ShouldEndWith("begin record read");
    }

    [Fact]
    public async Task Fenced_handler_is_not_committed_if_the_probe_finds_no_transaction()
    {
        Start();
        Endpoint.Reply("probe", TdsReply.Error(UserError));

        var failure = await Should.ThrowAsync<InvalidOperationException>(() => RunFencedAsync(SaveAsync));

        failure.Message.ShouldContain("completed prematurely");
        Endpoint.Steps.ShouldEndWith("probe rollback");
    }

    private void StartWithRetries(params int[] addedErrors) => Start(provider: sqlServer => sqlServer.EnableRetryOnFailure(3, TimeSpan.Zero, addedErrors));
}

using System.Transactions;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer.Scripted;

/// <summary>Verifies what SqlClient sends for a request that succeeds.</summary>
[Tier.System]
public sealed class CommandOrderTests : ScriptedTest
{
    [Fact]
    public async Task Request_without_a_lock_sends_no_additional_command()
    {
        Start();

        await ReadAndSaveAsync();

        Endpoint.Steps.ShouldBe("read write");
    }

    [Fact]
    public async Task Token_is_recorded_before_the_read_and_checked_in_the_transaction_of_the_save()
    {
        Start();

        await RunLockedAsync(ReadAndSaveAsync);

        Endpoint.Steps.ShouldBe("record read begin check write commit");
        Log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Token_is_recorded_before_an_application_transaction_and_checked_before_its_commit()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await ReadAndSaveAsync();
            await transaction.CommitAsync();
        });

        Endpoint.Steps.ShouldBe("record begin read savepoint write check commit");
    }

    [Fact]
    public async Task Token_is_recorded_outside_of_a_TransactionScope_and_checked_inside_it()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await ReadAndSaveAsync();
            scope.Complete();
        });

        // SqlClient sets the isolation level again when the connection is reopened.
        Endpoint.Steps.ShouldBe("record begin check read isolation write commit");
    }

    [Fact]
    public async Task Fenced_handler_records_its_token_and_saves_in_one_transaction()
    {
        Start();

        await RunFencedAsync(ReadAndSaveAsync);

        Endpoint.Steps.ShouldBe("record begin record read savepoint write probe commit");
    }

    // A scope can become a distributed transaction, which doesn't support savepoints.
    [Fact]
    public async Task Fenced_handler_in_a_TransactionScope_creates_no_savepoint()
    {
        Start();

        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await Db.Database.OpenConnectionAsync();
            await RunFencedAsync(ReadAndSaveAsync);
            scope.Complete();
        }

        Endpoint.Steps.ShouldBe("begin record read write probe commit");
    }

    [Theory]
    [InlineData("SET NOCOUNT ON SELECT stock FROM products")]
    [InlineData("DECLARE @r int; IF @r = 1 SELECT [Update] FROM products")]
    public async Task T_SQL_query_follows_the_token_and_is_not_a_commit(string sql)
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await Db.Database.ExecuteSqlRawAsync(sql);
            await SaveAsync();
        });

        Endpoint.Steps.ShouldBe("record read begin check write commit");
        Log.Lines.ShouldBeEmpty();
    }

    // SQL Server restores the settings after a procedure call, but not after a plain batch.
    [Fact]
    public async Task Recording_a_token_turns_off_implicit_transactions_only_inside_a_procedure_call()
    {
        Start();

        await RunLockedAsync(ReadAsync);

        var record = Endpoint.Requests.First();
        record.Sql.ShouldStartWith("SET IMPLICIT_TRANSACTIONS OFF");
        record.Type.ShouldBe(TdsRequestType.ProcedureCall);
    }

    [Theory]
    [InlineData(IsolationLevel.Serializable, true)]
    [InlineData(IsolationLevel.Snapshot, false)]
    [InlineData(IsolationLevel.ReadCommitted, false)]
    public async Task Guard_lowers_only_SERIALIZABLE_and_only_inside_a_procedure_call(IsolationLevel level, bool isLowered)
    {
        Start();
        var options = new TransactionOptions { IsolationLevel = level };

        using (new TransactionScope(TransactionScopeOption.Required, options, TransactionScopeAsyncFlowOption.Enabled))
            await Db.GuardAsync(FakeLease.New());
        await using (await Db.Database.BeginTransactionAsync(Enum.Parse<System.Data.IsolationLevel>(level.ToString())))
            await Db.GuardAsync(FakeLease.New());

        var guards = Endpoint.Requests.Where(request => request is { Step: "record", Type: TdsRequestType.ProcedureCall });
        guards.Select(guard => guard.Sql.Contains("SET TRANSACTION ISOLATION LEVEL")).ShouldBe([isLowered, isLowered]);
    }
}

using System.Data;
using System.Transactions;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests the guard inside a <see cref="TransactionScope"/>, where there is no local transaction to pass to it.</summary>
public abstract class ScopeContract(Driver driver)
{
    private static readonly TestLease Stale = new("order:42", 1);
    private static readonly TestLease Latest = new("order:42", 3);

    [Fact]
    public async Task Writes_after_the_guard_are_committed_with_the_scope()
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        using (var scope = BeginScope())
        {
            await using var connection = await database.OpenAsync();
            await database.Fence.GuardAsync(connection, Latest);
            await Writer.WriteAsync(connection, Latest);
            scope.Complete();
        }

        (await database.ReadTokensAsync()).ShouldBe([3]);
        (await database.ReadFencesAsync()).ShouldBe([$"order:42 3 {Latest.LeaseId}"]);
    }

    [Fact]
    public async Task Scope_that_is_not_completed_leaves_the_fence_row_unchanged()
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        using (BeginScope())
        {
            await using var connection = await database.OpenAsync();
            await database.Fence.GuardAsync(connection, Latest);
            await Writer.WriteAsync(connection, Latest);
        }

        (await database.ReadTokensAsync()).ShouldBeEmpty();
        (await database.ReadFencesAsync()).ShouldBe(["order:42 2 another"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Scope_whose_guard_failed_commits_nothing_even_if_the_exception_is_swallowed(bool isKnownToBeLost)
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        var lease = new TestLease("order:42", 1) { IsLost = isKnownToBeLost };
        var scope = BeginScope();
        await using var connection = await database.OpenAsync();
        await Writer.WriteAsync(connection, lease);

        await database.Fence.GuardAsync(connection, lease).ShouldThrowAsync<LockLostException>();

        connection.State.ShouldBe(ConnectionState.Closed);
        (await Record.ExceptionAsync(() => Writer.WriteAsync(connection, lease))).ShouldNotBeNull(); // Dapper opens it again.
        scope.Complete();
        Should.Throw<TransactionAbortedException>(scope.Dispose);
        (await database.ReadTokensAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Connection_without_automatic_enlistment_cannot_be_reopened_in_a_failed_scope()
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        await using var source = driver.Factory.CreateDataSource(
            $"{database.ConnectionString};{(driver.Dialect == SqlFenceDialect.MySql ? "AutoEnlist" : "Enlist")}=false");
        await using var connection = await source.OpenConnectionAsync();
        using (BeginScope())
        {
            await database.Fence.GuardAsync(connection, Stale).ShouldThrowAsync<LockLostException>();

            // Dapper reopens the connection for each write, and every attempt must fail.
            (await Record.ExceptionAsync(() => Writer.WriteAsync(connection, Stale))).ShouldNotBeNull();
            (await Record.ExceptionAsync(() => Writer.WriteAsync(connection, Stale))).ShouldNotBeNull();
        }

        // After the scope, the connection is usable again.
        await Writer.WriteAsync(connection, Latest);
        (await database.ReadTokensAsync()).ShouldBe([3]);
    }

    [Fact]
    public async Task Guard_enlists_a_connection_that_was_opened_before_the_scope()
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        await using var connection = await database.OpenAsync();
        using (BeginScope())
        {
            await database.Fence.GuardAsync(connection, Latest);
            await Writer.WriteAsync(connection, Latest);
        }

        // The scope wasn't completed, so an enlisted write is rolled back.
        (await database.ReadTokensAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Guard_in_a_scope_waits_for_another_transaction_of_the_same_lock()
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        await using var writer = await database.BeginAsync();
        await database.Fence.GuardAsync(writer.Transaction, Latest);
        var pendingGuard = GuardInScopeAsync(database, new TestLease("order:42", 4));
        await database.WaitUntilBlockedAsync();

        await writer.CommitAsync();

        await pendingGuard.WithTestTimeout();
        (await database.ReadFencesAsync()).ShouldHaveSingleItem().ShouldStartWith("order:42 4 ");
    }

    [Fact]
    public async Task Guard_without_a_scope_throws_with_the_remedy()
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        await using var connection = await database.OpenAsync();

        var exception = await Should.ThrowAsync<InvalidOperationException>(() => database.Fence.GuardAsync(connection, Latest));

        exception.Message.ShouldContain("TransactionScopeAsyncFlowOption.Enabled");
        connection.State.ShouldBe(ConnectionState.Open);
    }

    [Fact]
    public async Task Guard_rejects_a_connection_that_is_closed_or_has_a_local_transaction()
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        await using var writer = await database.BeginAsync();
        await using var closed = database.Source.CreateConnection();
        using var scope = BeginScope();

        await Should.ThrowAsync<ArgumentException>(() => database.Fence.GuardAsync(closed, Latest));
        await Should.ThrowAsync<InvalidOperationException>(() => database.Fence.GuardAsync(writer.Connection, Stale));
    }

    [Theory]
    [InlineData("begin")]
    [InlineData("find")]
    [InlineData("keep")]
    [InlineData("remove old rows")]
    [InlineData("create the table")]
    public async Task Response_store_does_not_affect_an_enclosing_scope(string call)
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var store = database.ResponseStore;
        using (BeginScope())
        {
            await using (var connection = await database.OpenAsync())
                await Writer.WriteAsync(connection, Latest);

            await (call switch
            {
                "begin" => store.BeginAsync("key", new(1), new byte[1], TimeSpan.FromDays(1)).AsTask(),
                "find" => store.FindAsync("key").AsTask(),
                "keep" => store.KeepAsync(new AnswerToKeep("key", new(1), new byte[1], new byte[1], TimeSpan.FromDays(1))).AsTask(),
                "remove old rows" => store.RemoveOldRowsAsync(),
                _ => store.EnsureTableAsync(),
            });
            Transaction.Current.ShouldNotBeNull().TransactionInformation.Status.ShouldBe(TransactionStatus.Active);
        }

        (await database.ReadTokensAsync()).ShouldBeEmpty();
        (await database.CountAsync("idempotent_answers")).ShouldBe(call is "begin" or "keep" ? 1 : 0);
    }

    [Fact]
    public async Task Response_store_works_in_a_completed_scope()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        using var scope = BeginScope();
        scope.Complete();

        (await database.ResponseStore.FindAsync("key")).ShouldBeNull();
    }

    private static TransactionScope BeginScope() =>
        new(TransactionScopeOption.Required, new TransactionOptions { IsolationLevel = System.Transactions.IsolationLevel.ReadCommitted },
            TransactionScopeAsyncFlowOption.Enabled);

    private static async Task GuardInScopeAsync(TestDatabase database, TestLease lease)
    {
        using var scope = BeginScope();
        await using var connection = await database.OpenAsync();
        await database.Fence.GuardAsync(connection, lease);
        scope.Complete();
    }
}

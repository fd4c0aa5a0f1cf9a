using System.Transactions;
using Dapper;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Verifies that the database terminates the transaction of an idle holder, and that the limit doesn't outlive its transaction.</summary>
public abstract class IdleLimitContract(Driver driver)
{
    private static readonly TestLease Stale = new("order:42", 1);
    private static readonly TestLease Paused = new("order:42", 3);
    private static readonly TimeSpan ShortLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LongLimit = TimeSpan.FromMinutes(5);
    private static readonly string[] LongLimitSettings = ["5min", "300"]; // As PostgreSQL and MySQL report the limit.
    private static readonly AnswerToKeep Response = new("key", new(3), new byte[1], new byte[1], TimeSpan.FromDays(1));

    [Fact]
    public async Task Holder_that_is_paused_after_its_guard_does_not_block_the_next_one()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var paused = await database.BeginAsync();
        await using var connection = paused.Connection;
        await paused.WriteAsync(Paused);
        await using var limit = await database.Fence.GuardAsync(paused.Transaction, Paused, ShortLimit);

        await database.WriteAsync(new TestLease("order:42", 4));

        (await Record.ExceptionAsync(paused.CommitAsync)).ShouldNotBeNull();
        (await database.ReadTokensAsync()).ShouldBe([4]);
    }

    [Fact]
    public async Task Request_that_is_paused_after_storing_its_response_does_not_block_the_next_one()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var paused = await database.BeginAsync();
        await using var connection = paused.Connection;
        await using var limit = await database.ResponseStore.KeepAsync(paused.Transaction, Response, ShortLimit);

        var record = await database.ResponseStore.BeginAsync("key", new(4), Response.Request, Response.KeepFor).WithTestTimeout();

        record.Token.Value.ShouldBe(4);
        record.Answer.HasValue.ShouldBeFalse();
        (await Record.ExceptionAsync(paused.CommitAsync)).ShouldNotBeNull();
    }

    [Theory]
    [InlineData("committed")]
    [InlineData("open")]
    [InlineData("rejected")]
    public async Task Original_idle_setting_is_restored_on_the_connection(string outcome)
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        await using var writer = await database.BeginAsync();
        var originalLimit = await ReadIdleLimitAsync(writer);

        if (outcome == "rejected")
        {
            await database.Fence.GuardAsync(writer.Transaction, Stale, LongLimit).ShouldThrowAsync<LockLostException>();
        }
        else
        {
            // The limits are disposed in the order in which they were set, rather than in reverse order.
            await using var responseLimit = await GuardAndKeepAsync();
        }

        await writer.Transaction.DisposeAsync();
        (await writer.Connection.ExecuteScalarAsync<string>(driver.ReadIdleLimitSql)).ShouldBe(originalLimit);

        async Task<IAsyncDisposable> GuardAndKeepAsync()
        {
            await using var guardLimit = await database.Fence.GuardAsync(writer.Transaction, Paused, 2 * LongLimit);
            var responseLimit = await database.ResponseStore.KeepAsync(writer.Transaction, Response, LongLimit);
            (await ReadIdleLimitAsync(writer)).ShouldBeOneOf(LongLimitSettings);
            if (outcome == "committed")
                await writer.CommitAsync();
            return responseLimit;
        }
    }

    // The fence row has token 2, so token 1 is rejected and token 3 is accepted.
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task TransactionScope_leaves_no_idle_limit_on_the_pooled_connection(long token)
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        string? originalLimit;
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await using var connection = await database.OpenAsync();
            originalLimit = await connection.ExecuteScalarAsync<string>(driver.ReadIdleLimitSql);
            var failure = await Record.ExceptionAsync(async () =>
            {
                await using var limit = await database.Fence.GuardAsync(connection, new TestLease("order:42", token), LongLimit);
                (await connection.ExecuteScalarAsync<string>(driver.ReadIdleLimitSql)).ShouldBeOneOf(LongLimitSettings);
                scope.Complete();
            });
            (failure?.GetType()).ShouldBe(token == 1 ? typeof(LockLostException) : null);
        }

        await using var next = await database.OpenAsync();
        (await next.ExecuteScalarAsync<string>(driver.ReadIdleLimitSql)).ShouldBe(originalLimit);
    }

    [Fact]
    public async Task Idle_limit_is_not_set_by_default_and_does_not_relax_a_stricter_setting()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await using var writer = await database.BeginAsync();
        var originalLimit = await ReadIdleLimitAsync(writer);
        await database.Fence.GuardAsync(writer.Transaction, Paused);
        (await ReadIdleLimitAsync(writer)).ShouldBe(originalLimit);

        // Set a limit of one minute on the connection, which is stricter than the 24 hours that the guard requests.
        await writer.Connection.ExecuteAsync(driver.SetIdleLimitSql, transaction: writer.Transaction);
        await using var limit = await database.Fence.GuardAsync(writer.Transaction, Paused, TimeSpan.FromHours(24));

        (await ReadIdleLimitAsync(writer)).ShouldBeOneOf("1min", "60");

        // A limit outside of the valid range is rejected.
        (await Should.ThrowAsync<ArgumentOutOfRangeException>(() => database.Fence.GuardAsync(writer.Transaction, Paused, TimeSpan.Zero)))
            .Message.ShouldContain("100 ms to 24 h");
    }

    private Task<string?> ReadIdleLimitAsync(Writer writer) =>
        writer.Connection.ExecuteScalarAsync<string>(driver.ReadIdleLimitSql, transaction: writer.Transaction);
}

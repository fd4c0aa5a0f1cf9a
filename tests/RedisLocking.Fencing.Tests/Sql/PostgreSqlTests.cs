using System.Data;
using Dapper;
using Npgsql;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests behavior that is specific to PostgreSQL.</summary>
[Tier.System]
public sealed class PostgreSqlTests(PostgresServerFixture postgres)
{
    private static readonly TestLease Older = new("order:42", 3), Newer = new("order:42", 4);

    private readonly NpgsqlDriver _driver = new(postgres);

    // 40001 only indicates that the fence row changed after the snapshot, and not which holder is newer.
    [Theory]
    [InlineData(IsolationLevel.RepeatableRead)]
    [InlineData(IsolationLevel.Serializable)]
    public async Task Under_a_stricter_isolation_the_wait_ends_with_a_serialization_failure_and_the_next_try_decides(IsolationLevel isolation)
    {
        await using var database = await TestDatabase.CreateUsedAsync(_driver);
        await using var older = await database.BeginAsync(isolation);
        await using var newer = await database.BeginAsync(isolation);
        await database.Fence.GuardAsync(older.Transaction, Older).WithPatience();

        var guarded = database.Fence.GuardAsync(newer.Transaction, Newer);
        await database.UntilWaitingAsync();
        await older.WriteAsync(Older);
        await older.CommitAsync();
        (await guarded.WithPatience().ShouldThrowAsync<PostgresException>()).SqlState.ShouldBe("40001");

        await using var again = await database.BeginAsync(isolation);
        await database.Fence.GuardAsync(again.Transaction, Newer).WithPatience();
        (await again.CountAsync()).ShouldBe(1);
        await again.CommitAsync();

        await using var late = await database.BeginAsync(isolation);
        await database.Fence.GuardAsync(late.Transaction, Older).WithPatience().ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task A_connection_that_cannot_carry_the_refusal_is_closed()
    {
        await using var database = await TestDatabase.CreateAsync(_driver);
        await using var writer = await database.BeginAsync();
        await writer.WriteAsync(Older);
        await using var reader = await writer.Connection.ExecuteReaderAsync("SELECT * FROM generate_series(1, 10)");

        await database.Fence.GuardAsync(writer.Transaction, new TestLease("order:42", 9) { IsLost = true }).ShouldThrowAsync<LockLostException>();

        writer.Connection.State.ShouldBe(ConnectionState.Closed);
        (await database.TokensAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_connection_that_breaks_is_the_databases_error_and_commits_nothing()
    {
        await using var database = await TestDatabase.CreateAsync(_driver);
        await using var first = await database.BeginAsync();
        await using var second = await database.BeginAsync();
        await database.Fence.GuardAsync(first.Transaction, Older);
        var id = ((NpgsqlConnection)second.Connection).ProcessID;
        var guarded = database.Fence.GuardAsync(second.Transaction, Newer);
        await database.UntilWaitingAsync();

        await first.Connection.ExecuteAsync("SELECT pg_terminate_backend(@id)", new { id }, first.Transaction);

        await guarded.WithPatience().ShouldThrowAsync<NpgsqlException>();
        await first.CommitAsync();
        (await database.FencesAsync()).ShouldHaveSingleItem().ShouldStartWith("order:42 3 ");
    }

    [Fact]
    public async Task A_user_who_may_not_create_tables_may_ensure_one_that_is_there_and_guard_with_it()
    {
        await using var database = await TestDatabase.CreateAsync(_driver);
        var user = $"u{Guid.NewGuid():N}";
        await database.ExecuteAsync(
            $"CREATE ROLE {user} LOGIN; GRANT USAGE ON SCHEMA {database.Name} TO {user}; GRANT SELECT, INSERT, UPDATE ON lock_fence TO {user}");
        await using var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(database.ConnectionString) { Username = user }.ConnectionString);
        await connection.OpenAsync();

        await database.Fence.EnsureTableAsync(connection);
        await using var transaction = await connection.BeginTransactionAsync();
        await database.Fence.GuardAsync(transaction, new TestLease("order:42", 1));
        await transaction.CommitAsync();

        (await new SqlFence("another").EnsureTableAsync(connection).ShouldThrowAsync<PostgresException>())
            .SqlState.ShouldBe(PostgresErrorCodes.InsufficientPrivilege);
    }
}

using System.Data;
using Dapper;
using Npgsql;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests behavior that is specific to PostgreSQL.</summary>
[Tier.System]
public sealed class PostgreSqlTests(PostgresServerFixture postgres)
{
    private static readonly TestLease Older = new("order:42", 3);
    private static readonly TestLease Newer = new("order:42", 4);

    private readonly NpgsqlDriver _driver = new(postgres);

    // 40001 only indicates that the fence row changed after the snapshot, and not which holder is newer.
    [Theory]
    [InlineData(IsolationLevel.RepeatableRead)]
    [InlineData(IsolationLevel.Serializable)]
    public async Task Waiting_guard_fails_with_a_serialization_error_at_stricter_isolation_and_its_retry_is_checked(IsolationLevel isolation)
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(_driver);
        await using var older = await database.BeginAsync(isolation);
        await using var newer = await database.BeginAsync(isolation);
        await database.Fence.GuardAsync(older.Transaction, Older).WithTestTimeout();

        var pendingGuard = database.Fence.GuardAsync(newer.Transaction, Newer);
        await database.WaitUntilBlockedAsync();
        await older.WriteAsync(Older);
        await older.CommitAsync();
        (await pendingGuard.WithTestTimeout().ShouldThrowAsync<PostgresException>()).SqlState.ShouldBe(PostgresErrorCodes.SerializationFailure);

        await using var retry = await database.BeginAsync(isolation);
        await database.Fence.GuardAsync(retry.Transaction, Newer).WithTestTimeout();
        (await retry.CountAsync()).ShouldBe(1);
        await retry.CommitAsync();

        await using var late = await database.BeginAsync(isolation);
        await database.Fence.GuardAsync(late.Transaction, Older).WithTestTimeout().ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Connection_is_closed_if_the_rejected_transaction_cannot_be_aborted()
    {
        await using var database = await TestDatabase.CreateAsync(_driver);
        await using var writer = await database.BeginAsync();
        await writer.WriteAsync(Older);

        // An open reader keeps the connection busy, so no statement can abort the transaction.
        await using var reader = await writer.Connection.ExecuteReaderAsync("SELECT * FROM generate_series(1, 10)");

        await database.Fence.GuardAsync(writer.Transaction, new TestLease("order:42", 9) { IsLost = true }).ShouldThrowAsync<LockLostException>();

        writer.Connection.State.ShouldBe(ConnectionState.Closed);
        (await database.ReadTokensAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Broken_connection_throws_the_database_error_and_commits_nothing()
    {
        await using var database = await TestDatabase.CreateAsync(_driver);
        await using var first = await database.BeginAsync();
        await using var second = await database.BeginAsync();
        await database.Fence.GuardAsync(first.Transaction, Older);
        var id = ((NpgsqlConnection)second.Connection).ProcessID;
        var pendingGuard = database.Fence.GuardAsync(second.Transaction, Newer);
        await database.WaitUntilBlockedAsync();

        await first.Connection.ExecuteAsync("SELECT pg_terminate_backend(@id)", new { id }, first.Transaction);

        await pendingGuard.WithTestTimeout().ShouldThrowAsync<NpgsqlException>();
        await first.CommitAsync();
        (await database.ReadFencesAsync()).ShouldHaveSingleItem().ShouldStartWith("order:42 3 ");
    }

    [Fact]
    public async Task User_without_the_create_permission_can_ensure_and_use_an_existing_table()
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

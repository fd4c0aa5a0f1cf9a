using Dapper;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests a custom dialect that first locks the row and then compares it, as a database without <c>ON CONFLICT … WHERE</c> would.</summary>
[Tier.System]
public sealed class DialectTests(PostgresServerFixture postgres)
{
    private static readonly SqlFenceDialect TwoStatements = new()
    {
        CreateTable = "CREATE TABLE IF NOT EXISTS {table} (name text PRIMARY KEY, number bigint NOT NULL, holder text NOT NULL)",
        Guard =
            """
            INSERT INTO {table} VALUES (@resource, 0, '') ON CONFLICT (name) DO UPDATE SET name = excluded.name;
            UPDATE {table} SET number = @token, holder = @lease_id
            WHERE name = @resource AND (number < @token OR (number = @token AND holder = @lease_id))
            RETURNING number;
            """,
    };

    [Fact]
    public async Task Custom_dialect_rejects_a_stale_holder()
    {
        await using var database = await TestDatabase.CreateAsync(new NpgsqlDriver(postgres), withTables: false);
        var fence = await CreateAsync(database);
        await using (var newer = await database.BeginAsync())
        {
            await fence.GuardAsync(newer.Transaction, new TestLease("order:42", 2));
            await newer.CommitAsync();
        }

        await using var older = await database.BeginAsync();
        await fence.GuardAsync(older.Transaction, new TestLease("order:42", 1)).ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Error_that_a_custom_dialect_does_not_recognize_propagates_unchanged()
    {
        await using var database = await TestDatabase.CreateAsync(new NpgsqlDriver(postgres), withTables: false);
        await using var writer = await database.BeginAsync();

        await new SqlFence(dialect: TwoStatements).GuardAsync(writer.Transaction, new TestLease("order:42", 1)).ShouldThrowAsync<Npgsql.PostgresException>();
    }

    [Fact]
    public async Task RemoveOldRowsAsync_throws_for_a_custom_dialect()
    {
        await using var database = await TestDatabase.CreateAsync(new NpgsqlDriver(postgres), withTables: false);
        await using var connection = await database.OpenAsync();

        await Should.ThrowAsync<NotSupportedException>(() => new SqlFence(dialect: TwoStatements).RemoveOldRowsAsync(connection, TimeSpan.FromDays(30)));
    }

    private static async Task<SqlFence> CreateAsync(TestDatabase database)
    {
        var fence = new SqlFence("fences", TwoStatements);
        await using var connection = await database.OpenAsync();
        await fence.EnsureTableAsync(connection).WithTestTimeout();
        (await connection.ExecuteScalarAsync<long>("SELECT count(*) FROM fences")).ShouldBe(0);
        return fence;
    }
}

using System.Data.Common;
using Dapper;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests how the tables are created and cleaned up, and how configuration errors are reported.</summary>
public abstract class TableContract(Driver driver)
{
    private static readonly TestLease Lease = new("order:42", 1, "first");
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Fact]
    public async Task EnsureTableAsync_is_safe_to_call_concurrently_and_preserves_existing_rows()
    {
        await using var database = await TestDatabase.CreateAsync(driver, withTables: false);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(EnsureTablesAsync))).WithTestTimeout();
        await database.GuardAsync(Lease);
        await database.ResponseStore.BeginAsync("key", new(1), new byte[1], Day);

        await EnsureTablesAsync();

        (await database.ReadFencesAsync()).ShouldBe(["order:42 1 first"]);
        (await database.ResponseStore.FindAsync("key")).ShouldNotBeNull();

        async Task EnsureTablesAsync()
        {
            await using var connection = await database.OpenAsync();
            await database.Fence.EnsureTableAsync(connection);
            await database.ResponseStore.EnsureTableAsync();
        }
    }

    [Fact]
    public async Task Fence_table_can_be_in_another_schema()
    {
        await using var database = await TestDatabase.CreateAsync(driver, withTables: false);
        await using var connection = await database.OpenAsync();
        var schema = await driver.CreateSchemaAsync(connection, $"s{database.Name}");
        var fence = new SqlFence($"{schema}.App_Fences", driver.Dialect);
        await fence.EnsureTableAsync(connection);

        await database.GuardAsync(Lease, fence);

        await connection.ExecuteAsync($"UPDATE {fence.Table} SET guarded_at = {driver.DaysAgo(3)}");
        (await fence.RemoveOldRowsAsync(connection, 2 * Day)).ShouldBe(1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Missing_or_invalid_table_is_reported_with_the_remedy(bool exists)
    {
        await using var database = await TestDatabase.CreateAsync(driver, withTables: false);
        if (exists)
            await database.ExecuteAsync("CREATE TABLE lock_fence (other int); CREATE TABLE idempotent_answers (other int)");

        var fenceFailure = await database.WriteAsync(Lease).ShouldThrowAsync<InvalidOperationException>();
        var storeFailure = await database.ResponseStore.FindAsync("key").AsTask().ShouldThrowAsync<InvalidOperationException>();

        fenceFailure.Message.ShouldStartWith("'lock_fence' is not a fence table of this database. Create it with SqlFence.EnsureTableAsync");
        fenceFailure.InnerException.ShouldBeAssignableTo<DbException>();
        storeFailure.Message.ShouldContain("SqlAnswerStore.EnsureTableAsync");
        await database.ResponseStore.RemoveOldRowsAsync().ShouldThrowAsync<InvalidOperationException>();
    }

    [Fact]
    public async Task Wrong_dialect_is_reported_with_the_correct_one()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var dialects = typeof(SqlFenceDialect).GetProperties()
            .Where(property => property.GetMethod!.IsStatic)
            .ToDictionary(property => (SqlFenceDialect)property.GetValue(null)!, property => property.Name);
        var remedy = $"'dialect: SqlFenceDialect.{dialects[driver.Dialect]}'";

        foreach (var other in dialects.Keys.Where(dialect => dialect != driver.Dialect))
        {
            await using var writer = await database.BeginAsync();
            (await new SqlFence(dialect: other).GuardAsync(writer.Transaction, Lease).ShouldThrowAsync<InvalidOperationException>())
                .Message.ShouldContain(remedy);
            await writer.ContinueAfterFailureAsync(Lease);
            (await new SqlAnswerStore(database.Source, other).BeginAsync("key", new(1), new byte[1], Day).AsTask()
                .ShouldThrowAsync<InvalidOperationException>()).Message.ShouldContain(remedy);
            (await new SqlAnswerStore(database.Source, other, "others").EnsureTableAsync().ShouldThrowAsync<InvalidOperationException>())
                .Message.ShouldContain(remedy);
        }
    }

    [Fact]
    public async Task Cleanup_removes_old_rows_in_batches_and_preserves_the_others()
    {
        const string Numbers = "(SELECT a.token * 50 + b.token AS n FROM writes AS a, writes AS b) AS numbers";
        await using var database = await TestDatabase.CreateAsync(driver);

        // Join 50 numbers with themselves to generate 2,500 fence rows. Every tenth row is 29 days old, and the others are 31 days old.
        await database.ExecuteAsync($"INSERT INTO writes (token) VALUES {string.Join(", ", Enumerable.Range(0, 50).Select(number => $"({number})"))}");
        await database.ExecuteAsync(
            "INSERT INTO lock_fence SELECT concat('lock:', n), 1, 'x', "
            + $"CASE WHEN n % 10 = 0 THEN {driver.DaysAgo(29)} ELSE {driver.DaysAgo(31)} END FROM {Numbers}");
        await database.ResponseStore.BeginAsync("lasts", new(1), new byte[1], Day);
        await database.ResponseStore.BeginAsync("\t ended ", new(1), new byte[1], -Day);
        await using var connection = await database.OpenAsync();

        (await database.Fence.RemoveOldRowsAsync(connection, 30 * Day)).ShouldBe(2250);
        (await database.ResponseStore.RemoveOldRowsAsync()).ShouldBe(1);

        (await database.CountAsync("lock_fence")).ShouldBe(250);
        (await database.ResponseStore.FindAsync("lasts")).ShouldNotBeNull();
        (await database.Fence.RemoveOldRowsAsync(connection, 30 * Day)).ShouldBe(0);
    }

    [Fact]
    public async Task Guard_resets_the_age_of_its_fence_row()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await database.GuardAsync(Lease);
        await database.ExecuteAsync($"UPDATE lock_fence SET guarded_at = {driver.DaysAgo(3)}");
        await using var connection = await database.OpenAsync();

        await database.GuardAsync(Lease);

        (await database.Fence.RemoveOldRowsAsync(connection, 2 * Day)).ShouldBe(0);

        // An age below two days is rejected.
        (await Should.ThrowAsync<ArgumentOutOfRangeException>(() => database.Fence.RemoveOldRowsAsync(connection, Day))).ParamName.ShouldBe("olderThan");
    }
}

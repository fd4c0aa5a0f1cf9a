namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>Tests that the separate command and the transaction of a mark don't change what a handler observes on SQLite.</summary>
[Tier.Unit]
public sealed class SqliteMarkEffectTests(Databases databases) : RetryTest(databases, Provider.Sqlite)
{
    [Fact]
    public async Task Last_row_ID_and_number_of_changes_describe_the_statement_of_the_handler()
    {
        List<object?> observed = [];

        await (await StartAsync()).SendAsync("unlocked", Id, Guid.NewGuid(), async (_, db) =>
        {
            await db.Database.OpenConnectionAsync();
            await db.Database.ExecuteSqlAsync($"INSERT INTO products (id, stock) VALUES ({NewId()}, 1), ({-Id}, 1)");
            observed.Add(await TestDatabase.ExecuteScalarAsync(db, "SELECT last_insert_rowid()"));
            observed.Add(await TestDatabase.ExecuteScalarAsync(db, "SELECT changes()"));
            return Ok;
        });

        observed.ShouldBe([(long)-Id, 2L]);
    }

    [Fact]
    public async Task Save_of_one_row_reports_a_deferred_constraint_as_a_DbUpdateException()
    {
        await using var setup = Database.NewShop();
        await TestDatabase.ExecuteScalarAsync(setup, $"""
            CREATE TABLE history (product INTEGER REFERENCES products (id) DEFERRABLE INITIALLY DEFERRED);
            CREATE TRIGGER add_history AFTER UPDATE ON products WHEN NEW.id = {Id} BEGIN INSERT INTO history VALUES (0); END
            """);
        var app = await StartAsync();

        foreach (var key in new Guid?[] { null, Guid.NewGuid() })
        {
            Exception? failure = null;
            await app.SendAsync("unlocked", Id, key, async (_, db) =>
            {
                failure = await Record.ExceptionAsync(() => BuyAsync(db));
                return Ok;
            });

            failure.ShouldBeOfType<DbUpdateException>().Entries.ShouldHaveSingleItem();
        }
    }
}

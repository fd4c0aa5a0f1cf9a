using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Diagnostics;
using SQLitePCL;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Verifies that the library's statements wait for a reader that blocks their commit, as it does in a SQLite database without WAL.</summary>
[Tier.Unit]
public sealed class SqliteReaderTests(Databases databases) : ShopTest(databases, Provider.Sqlite)
{
    private readonly BlockingReader _reader = new();

    [Fact]
    public async Task Fencing_token_is_recorded_after_a_reader_has_blocked_its_commit()
    {
        await StartAsync();

        await _reader.BlockFirstCommitAsync(Db, () => Lease.Next.RunWithFenceAsync(() => Db.Products.CountAsync()));

        await Should.ThrowAsync<LockLostException>(() => Lease.RunWithFenceAsync(() => BuyInBulkAsync(Db)));
    }

    [Fact]
    public async Task Response_is_begun_and_stored_after_a_reader_has_blocked_each_commit()
    {
        await StartAsync();
        var store = Scope.GetRequiredService<IAnswerStore>();
        var response = new AnswerToKeep(Lease.Name, Lease.FencingToken, new byte[] { 1 }, new byte[] { 2 }, TimeSpan.FromHours(1));

        await _reader.BlockFirstCommitAsync(Db, () => store.BeginAsync(response.Name, response.Token, response.Request, response.KeepFor).AsTask());
        (await store.FindAsync(response.Name)).ShouldNotBeNull().Answer.ShouldBeNull();

        await _reader.BlockFirstCommitAsync(Db, async () => (await store.KeepAsync(response)).ShouldBeTrue());
        (await store.FindAsync(response.Name)).ShouldNotBeNull().Answer.ShouldNotBeNull().ToArray().ShouldBe([2]);
    }

    private async Task StartAsync()
    {
        var database = await Databases.NewAsync(Provider.Sqlite);
        Scope = CreateScope(new ServiceCollection()
            .AddTestLocking()
            .AddDbContext<ShopDb>(options => options.UseSqlite($"{database.ConnectionString};Pooling=false").AddInterceptors(_reader).IgnoreManyProviders())
            .AddFence<ShopDb>(options => options.StoreAnswers = true));
        await Db.Database.EnsureCreatedAsync();
        await Db.Database.ExecuteSqlRawAsync("PRAGMA journal_mode = DELETE");
    }

    /// <summary>Keeps a reader open on a separate connection, until SQLite has rolled back a statement whose commit the reader blocked.</summary>
    private sealed class BlockingReader : DbConnectionInterceptor
    {
        private DbDataReader? _openReader;

        public async Task BlockFirstCommitAsync(DbContext db, Func<Task> write)
        {
            await using var connection = new SqliteConnection(db.Database.GetConnectionString());
            await connection.OpenAsync();
            await using var query = new SqliteCommand("SELECT name FROM sqlite_master", connection);
            await using var reader = await query.ExecuteReaderAsync();
            _openReader = reader;

            await write();

            reader.IsClosed.ShouldBeTrue("No commit was blocked.");
        }

        public override Task ConnectionOpenedAsync(DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken = default)
        {
            raw.sqlite3_rollback_hook(((SqliteConnection)connection).Handle, _ => _openReader?.Close(), null);
            return Task.CompletedTask;
        }
    }
}

using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Verifies that an uncontended request has the same result as with plain EF Core, and that no reload silently discards or hides a change.</summary>
public abstract partial class MarketTests(Databases databases, Provider provider) : IAsyncLifetime
{
    private readonly CommandCounter _commands = new();
    private TestDatabase _database = null!;
    private MarketDb _db = null!;
    private int _id;
    private int _sellerId;

    public async ValueTask InitializeAsync()
    {
        _database = await databases.GetForClassAsync(provider, GetType(), database => new MarketDb(CreateOptions(database).Options));
        var offer = new Offer { Seller = new(), Address = new() };
        await SaveElsewhereAsync(db => db.Add(offer));
        _id = offer.Id;
        _sellerId = offer.Seller.Id;
        _db = new(CreateOptions(_database).UseFencing().AddInterceptors(_commands).Options);
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return _db.DisposeAsync();
    }

    private static DbContextOptionsBuilder<MarketDb> CreateOptions(TestDatabase database) => database.Provider == Provider.PostgreSql
        ? database.Options<MarketDb>().UseNpgsql(npgsql => npgsql.ConfigureDataSource(source => source.EnableDynamicJson()))
        : database.Options<MarketDb>();

    private static async Task ShouldRejectAsync(Func<Task> act, string reason) =>
        (await Should.ThrowAsync<InvalidOperationException>(act)).Message.ShouldContain(reason);

    private Task<Offer> LoadAsync() => _db.Offers.SingleAsync(offer => offer.Id == _id);

    private Task<Offer> LoadHiddenAsync(MarketDb db) => db.Offers.IgnoreQueryFilters().Include(offer => offer.Seller).SingleAsync(offer => offer.Id == _id);

    private Task GuardAsync() => _db.GuardAsync(FakeLease.New());

    private async Task RunGuardedAsync(Func<Task> handler)
    {
        await using var transaction = await _db.Database.BeginTransactionAsync();
        await GuardAsync();
        await handler();
        await transaction.CommitAsync();
    }

    private Task SaveGuardedAsync(Action change) => RunGuardedAsync(() =>
    {
        change();
        return _db.SaveChangesAsync();
    });

    private async Task<Offer> ReadStoredOfferAsync()
    {
        await using var db = new MarketDb(CreateOptions(_database).Options);
        return await LoadHiddenAsync(db);
    }

    private Task ChangeElsewhereAsync(Action<Offer> change) => SaveElsewhereAsync(async db =>
    {
        var offer = await LoadHiddenAsync(db);
        change(offer);
    });

    private Task DeleteElsewhereAsync() => SaveElsewhereAsync(async db =>
    {
        var offer = await LoadHiddenAsync(db);
        db.Remove(offer);
    });

    private Task SaveElsewhereAsync(Action<MarketDb> change) => SaveElsewhereAsync(db =>
    {
        change(db);
        return Task.CompletedTask;
    });

    // SQLite allows only one writer, so the change joins any open transaction. To the first context, it looks like another transaction's commit.
    private async Task SaveElsewhereAsync(Func<MarketDb, Task> change)
    {
        await using var other = new MarketDb(CreateOptions(_database).Options);
        if (_db?.Database.CurrentTransaction is { } open)
        {
            other.Database.SetDbConnection(_db.Database.GetDbConnection());
            await other.Database.UseTransactionAsync(open.GetDbTransaction());
        }

        await change(other);
        await other.SaveChangesAsync();
    }

    private sealed class CommandCounter : IDbCommandInterceptor
    {
        public int Count { get; set; }

        public DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
        {
            Count++;
            return result;
        }
    }
}

[Tier.System]
public sealed class PostgreSqlMarketTests(Databases databases) : MarketTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorMarketTests(Databases databases) : MarketTests(databases, Provider.MySqlConnector);

[Tier.System, CpuIntensive]
public sealed class SqliteMarketTests(Databases databases) : MarketTests(databases, Provider.Sqlite);

using CsCheck;
using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Races;

/// <summary>
/// Generates requests without a competitor whose contexts decrement one row in parallel. Without the fence, each transaction locks only that row and can't
/// deadlock, so every write must succeed. Unlike in <see cref="RaceTests"/>, statements wait for database locks.
/// </summary>
/// <remarks>Set <c>ORACLE_RACES</c> and <c>ORACLE_SEED</c> for a longer run. A seed selects the writes, but doesn't determine their timing.</remarks>
public abstract class ParallelContextTests(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    private const int DefaultRequests = 50;

    [Fact]
    [Tier.Campaign]
    public async Task Generated_parallel_writes_under_one_lease_all_succeed()
    {
        Start(idleLimit: Timeout.InfiniteTimeSpan);
        var stock = 100;
        foreach (var seed in Enumerable.Range(OracleTests.ReadSetting("ORACLE_SEED", 0), OracleTests.ReadSetting("ORACLE_RACES", DefaultRequests)))
        {
            var random = SeededRandom.Create(stream: 4, seed);
            var readsFirst = random.Next(2) == 0;
            var writes = Enumerable.Range(0, 2 + (int)random.Next(3)).Select(_ => GenerateWrite(random)).ToList();

            var failure = await Record.ExceptionAsync(() => RunLockedAsync(async () =>
            {
                if (readsFirst)
                    await Db.Products.CountAsync();
                await Task.WhenAll(writes.Select(WriteAsync));
            }));

            Assert.True(failure is null, $"ORACLE_SEED={seed}. Reads first: {readsFirst}\n{string.Join('\n', writes)}\n{failure}");
            stock -= writes.Count(write => !write.RollsBack);
            await StockShouldBeAsync(stock);
        }
    }

    private ParallelWrite GenerateWrite(PCG random)
    {
        var transaction = random.Next(5) switch
        {
            0 or 1 => TransactionStyle.None,
            2 when Database.Provider != Provider.Sqlite => TransactionStyle.Scope,
            _ => TransactionStyle.Context,
        };
        var rollsBack = transaction != TransactionStyle.None && random.Next(6) == 0;
        return new ParallelWrite(transaction, rollsBack, UsesRawSql: random.Next(3) == 0, PrecedingQueries: (int)random.Next(2));
    }

    private async Task WriteAsync(ParallelWrite write)
    {
        await using var db = await Scope.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContextAsync();
        for (var query = 0; query < write.PrecedingQueries; query++)
            await db.Products.CountAsync();

        using var scope = write.Transaction == TransactionStyle.Scope ? NewTransactionScope() : null;
        await using var transaction = write.Transaction == TransactionStyle.Context ? await db.Database.BeginTransactionAsync() : null;
        await (write.UsesRawSql ? BuyInSqlAsync(db) : BuyInBulkAsync(db));
        if (write.RollsBack)
            return;

        scope?.Complete();
        if (transaction is not null)
            await transaction.CommitAsync();
    }

    private sealed record ParallelWrite(TransactionStyle Transaction, bool RollsBack, bool UsesRawSql, int PrecedingQueries);
}

[Tier.Unit]
public sealed class SqliteParallelContextTests(Databases databases) : ParallelContextTests(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlParallelContextTests(Databases databases) : ParallelContextTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlParallelContextTests(Databases databases) : ParallelContextTests(databases, Provider.MySqlConnector);

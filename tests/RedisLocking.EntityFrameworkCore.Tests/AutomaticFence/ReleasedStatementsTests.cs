using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Verifies that a process of version 0.15.0 and a current process fence each other through one row.</summary>
/// <remarks>In these tests, <i>released</i> refers to a published version, and not to the release of a lock.</remarks>
public abstract class ReleasedStatementsTests(Databases databases, Provider provider, ReleasedStatements released) : LockedShopTest(databases, provider)
{
    [Fact]
    public async Task Holder_of_a_released_version_is_accepted_until_a_current_holder_records_a_newer_token()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            var olderToken = HeldLease.FencingToken.Value - 1;
            await AssertResultsAsync([.. released.Records, .. released.Checks], olderToken, isAccepted: true);

            await BuyAsync(Db);

            await AssertResultsAsync([.. released.Checks, .. released.Records], olderToken, isAccepted: false);
        });
    }

    [Fact]
    public async Task Current_holder_is_rejected_after_a_released_version_records_a_newer_token()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await BuyAsync(Db);
            await AssertResultsAsync(released.Records, NewerLease.Token, isAccepted: true);

            await Should.ThrowAsync<LockLostException>(() => BuyAsync(Db));

            await AssertResultsAsync(released.Checks, NewerLease.Token, isAccepted: true);
        });

        await StockShouldBeAsync(99);
    }

    private async Task AssertResultsAsync(ReleasedStatement[] statements, long token, bool isAccepted)
    {
        foreach (var statement in statements)
            (await IsAcceptedAsync(statement, token)).ShouldBe(isAccepted, statement.Sql);
    }

    private async Task<bool> IsAcceptedAsync(ReleasedStatement statement, long token)
    {
        var sql = statement.Sql
            .Replace("@leases", $"""'[["product:{Id}",{token},"released"]]'""")
            .Replace("@resources", $$"""'{"product:{{Id}}"}'""")
            .Replace("@tokens", $$"""'{"{{token}}"}'""")
            .Replace("@lease_ids", """'{"released"}'""")
            .Replace("@resource", $"'product:{Id}'")
            .Replace("@token", $"{token}")
            .Replace("@lease_id", "'released'");
        await using var db = Database.NewShop();
        try
        {
            var result = await TestDatabase.ExecuteScalarAsync(db, sql);
            return statement.ListsRejected ? result is DBNull : result is not null;
        }
        catch (DbException failure) when (failure.SqlState is not null && failure.SqlState == statement.RejectionSqlState)
        {
            return false;
        }
    }
}

[Tier.System]
public sealed class PostgreSqlReleasedStatementsTests(Databases databases)
    : ReleasedStatementsTests(databases, Provider.PostgreSql, ReleasedStatements.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorReleasedStatementsTests(Databases databases)
    : ReleasedStatementsTests(databases, Provider.MySqlConnector, ReleasedStatements.MySql);

[Tier.Unit]
public sealed class SqliteReleasedStatementsTests(Databases databases) : ReleasedStatementsTests(databases, Provider.Sqlite, ReleasedStatements.Sqlite);

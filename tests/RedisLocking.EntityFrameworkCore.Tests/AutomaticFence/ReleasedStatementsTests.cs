namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>
/// Verifies that a process of version 0.14.0 and a current process fence each other through one row. The statements are copied from that
/// version. Except on SQLite, it sends the update before the check if the commit writes.
/// </summary>
/// <remarks>In these tests, <i>released</i> refers to a published version, and not to the release of a lock.</remarks>
public abstract class ReleasedStatementsTests(Databases databases, Provider provider, string recordSql, string checkSql, string updateSql = "")
    : LockedShopTest(databases, provider)
{
    [Fact]
    public async Task Holder_of_a_released_version_is_accepted_until_a_current_holder_records_a_newer_token()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            var olderToken = HeldLease.FencingToken.Value - 1;
            (await IsAcceptedAsync(recordSql, olderToken)).ShouldBeTrue();
            (await IsAcceptedAsync(checkSql, olderToken)).ShouldBeTrue();
            (await IsAcceptedAsync(updateSql + checkSql, olderToken)).ShouldBeTrue();

            await BuyAsync(Db);

            (await IsAcceptedAsync(checkSql, olderToken)).ShouldBeFalse();
            (await IsAcceptedAsync(updateSql + checkSql, olderToken)).ShouldBeFalse();
            (await IsAcceptedAsync(recordSql, olderToken)).ShouldBeFalse();
        });
    }

    [Fact]
    public async Task Current_holder_is_rejected_after_a_released_version_records_a_newer_token()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await BuyAsync(Db);
            (await IsAcceptedAsync(recordSql, NewerLease.Token)).ShouldBeTrue();

            await Should.ThrowAsync<LockLostException>(() => BuyAsync(Db));

            (await IsAcceptedAsync(checkSql, NewerLease.Token)).ShouldBeTrue();
            (await IsAcceptedAsync(updateSql + checkSql, NewerLease.Token)).ShouldBeTrue();
        });

        await StockShouldBeAsync(99);
    }

    /// <summary>Runs statements of a released version, and returns whether they accept the fencing token.</summary>
    private async Task<bool> IsAcceptedAsync(string statements, long token)
    {
        await using var db = Database.NewShop();
        var sql = statements.Replace("@resource", $"'product:{Id}'").Replace("@token", $"{token}").Replace("@lease_id", "'released'");
        var result = await TestDatabase.ExecuteScalarAsync(db, sql);
        return result is not null;
    }
}

[Tier.System]
public sealed class PostgreSqlReleasedStatementsTests(Databases databases) : ReleasedStatementsTests(
    databases,
    Provider.PostgreSql,
    """
    INSERT INTO lock_fence AS fence (resource, token, lease_id) VALUES (@resource, @token, @lease_id)
    ON CONFLICT (resource) DO UPDATE SET token = excluded.token, lease_id = excluded.lease_id, guarded_at = now()
    WHERE fence.token < excluded.token OR (fence.token = excluded.token AND fence.lease_id = excluded.lease_id)
    RETURNING token
    """,
    "SELECT token FROM lock_fence WHERE resource = @resource AND token = @token AND lease_id = @lease_id FOR SHARE",
    """
    UPDATE lock_fence SET guarded_at = now()
    WHERE resource = @resource AND token = @token AND lease_id = @lease_id AND current_setting('transaction_isolation') <> 'serializable';
    """);

[Tier.System]
public sealed class MySqlConnectorReleasedStatementsTests(Databases databases) : ReleasedStatementsTests(
    databases,
    Provider.MySqlConnector,
    """
    INSERT INTO lock_fence (resource, token, lease_id, guarded_at) VALUES (@resource, @token, @lease_id, UTC_TIMESTAMP(6))
    ON DUPLICATE KEY UPDATE token = token;
    SELECT guarded_at <=> (SELECT guarded_at FROM lock_fence AS seen WHERE seen.resource = @resource)
    FROM lock_fence WHERE resource = @resource AND (token < @token OR (token = @token AND lease_id = @lease_id)) FOR UPDATE;
    UPDATE lock_fence SET token = @token, lease_id = @lease_id, guarded_at = GREATEST(UTC_TIMESTAMP(6), guarded_at + INTERVAL 1 MICROSECOND)
    WHERE resource = @resource AND (token < @token OR (token = @token AND lease_id = @lease_id));
    COMMIT
    """,
    "SELECT token FROM lock_fence WHERE resource = @resource AND token = @token AND lease_id = @lease_id LOCK IN SHARE MODE",
    """
    UPDATE lock_fence SET guarded_at = GREATEST(UTC_TIMESTAMP(6), guarded_at + INTERVAL 1 MICROSECOND)
    WHERE resource = @resource AND token = @token AND lease_id = @lease_id;
    """);

[Tier.Unit]
public sealed class SqliteReleasedStatementsTests(Databases databases) : ReleasedStatementsTests(
    databases,
    Provider.Sqlite,
    """
    INSERT INTO lock_fence AS fence (resource, token, lease_id, guarded_at) VALUES (@resource, @token, @lease_id, strftime('%Y-%m-%d %H:%M:%f', 'now'))
    ON CONFLICT (resource) DO UPDATE SET token = excluded.token, lease_id = excluded.lease_id, guarded_at = excluded.guarded_at
    WHERE fence.token < excluded.token OR (fence.token = excluded.token AND fence.lease_id = excluded.lease_id)
    RETURNING token
    """,
    "SELECT token FROM lock_fence WHERE resource = @resource AND token = @token AND lease_id = @lease_id");

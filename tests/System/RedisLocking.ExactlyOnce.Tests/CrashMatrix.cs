using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.ExactlyOnce.Tests.Sites;

namespace RedisLocking.ExactlyOnce.Tests;

/// <summary>
/// Verifies that wherever an instance is paused or killed, exactly one user is stored, and the client that registered it receives its 201 response.
/// </summary>
public abstract class CrashMatrix<TSite>(TSite site, string route = "/users") : IClassFixture<TSite>
    where TSite : Site
{
    [Theory]
    [InlineData(StopPoint.AfterLock, Follower.Retry), InlineData(StopPoint.AfterLock, Follower.Competitor)]
    [InlineData(StopPoint.AfterRead, Follower.Retry), InlineData(StopPoint.AfterRead, Follower.Competitor)]
    [InlineData(StopPoint.BeforeCommit, Follower.Retry), InlineData(StopPoint.BeforeCommit, Follower.Competitor)]
    [InlineData(StopPoint.AfterCommit, Follower.Retry), InlineData(StopPoint.AfterCommit, Follower.Competitor)]
    public Task Registration_happens_exactly_once_if_an_instance_is_paused_beyond_the_TTL(StopPoint point, Follower follower) =>
        new Crash(point, Fault.Stopped, follower).CheckAsync(site, route);

    // Each case requires starting an instance, so the competing request comes first only when the instance is killed just before the commit.
    [Theory]
    [InlineData(StopPoint.AfterLock, Follower.Retry)]
    [InlineData(StopPoint.AfterRead, Follower.Retry)]
    [InlineData(StopPoint.BeforeCommit, Follower.Retry), InlineData(StopPoint.BeforeCommit, Follower.Competitor)]
    [InlineData(StopPoint.AfterCommit, Follower.Retry)]
    public Task Registration_happens_exactly_once_if_an_instance_is_killed(StopPoint point, Follower follower) =>
        new Crash(point, Fault.Killed, follower).CheckAsync(site, route);
}

[Tier.Campaign]
public sealed class PostgreSqlCrashTests(PostgreSqlSite site) : CrashMatrix<PostgreSqlSite>(site);

[Tier.Campaign, Extended]
public sealed class ControllerAndMediatRCrashTests(PostgreSqlSite site) : CrashMatrix<PostgreSqlSite>(site, "/mediated/users");

[Tier.Campaign]
public sealed class MySqlCrashTests(MySqlSite site) : CrashMatrix<MySqlSite>(site);

[Tier.Campaign, Extended]
public sealed class SqliteCrashTests(SqliteSite site) : CrashMatrix<SqliteSite>(site);

[Trait("Category", "Databases")]
public sealed class MongoCrashTests(MongoSite site) : CrashMatrix<MongoSite>(site);

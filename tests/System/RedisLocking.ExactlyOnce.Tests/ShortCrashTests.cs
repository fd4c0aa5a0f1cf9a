using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.ExactlyOnce.Tests.Sites;

namespace RedisLocking.ExactlyOnce.Tests;

/// <summary>Runs the cases of <see cref="CrashMatrix{TSite}"/> that are part of every test run, and shows that the matrix fails without the fence.</summary>
public sealed class ShortCrashTests(PostgreSqlSite site) : IClassFixture<PostgreSqlSite>
{
    private static readonly Crash StoppedAfterRead = new(StopPoint.AfterRead, Fault.Stopped, Follower.Competitor);

    [Fact]
    public async Task Paused_instance_stores_a_duplicate_user_without_the_fence() =>
        (await StoppedAfterRead.RunAsync(site, "/unfenced/users")).Users.Length.ShouldBe(2);

    [Fact]
    public Task Paused_instance_stores_no_duplicate_user_with_the_fence() => StoppedAfterRead.CheckAsync(site, "/users");

    [Fact]
    public Task Controller_response_survives_a_kill_after_the_commit() =>
        new Crash(StopPoint.AfterCommit, Fault.Killed, Follower.Retry).CheckAsync(site, "/mediated/users");
}

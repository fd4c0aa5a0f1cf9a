using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.ExactlyOnce.Tests.Sites;

namespace RedisLocking.ExactlyOnce.Tests;

/// <summary>Runs the cases of <see cref="CrashMatrix{TSite}"/> that are part of every test run, and shows that the matrix fails without the fence.</summary>
public sealed class ShortCrashTests(PostgreSqlSite site) : IClassFixture<PostgreSqlSite>
{
    private static readonly Crash StoppedAfterRead = new(StopPoint.AfterRead, Fault.Stopped, Follower.Rival);

    [Fact]
    public async Task Without_the_fence_a_stopped_server_stores_a_second_user() =>
        (await StoppedAfterRead.RunAsync(site, "/unfenced/users")).Users.Length.ShouldBe(2);

    [Fact]
    public Task With_the_fence_it_does_not() => StoppedAfterRead.CheckAsync(site, "/users");

    [Fact]
    public Task The_answer_of_a_controller_survives_a_kill_after_the_commit() =>
        new Crash(StopPoint.AfterCommit, Fault.Killed, Follower.Retry).CheckAsync(site, "/mediated/users");
}

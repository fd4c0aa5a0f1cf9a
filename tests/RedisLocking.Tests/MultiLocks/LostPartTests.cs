using RedisLocking.TestSupport;

namespace RedisLocking.Tests.MultiLocks;

[Tier.Redis]
public sealed class LostPartTests(RedisServerFixture redis)
{
    private readonly string _prefix = Providers.NewPrefix();

    [Fact]
    public async Task RunAsync_reports_the_name_of_the_lost_lock_if_only_the_release_detects_the_loss()
    {
        await using var locks = Providers.Open(redis.Server, options => options.KeyPrefix = _prefix);

        var running = locks.AllOf("a", "b", "c").RunAsync((_, _) => redis.Server.CliAsync("DEL", $"{_prefix}:{{b}}"));

        var lost = await Should.ThrowAsync<LockLostException>(running.WithTestTimeout());
        lost.Name.ShouldBe(new LockName("b"));
        lost.Message.ShouldContain("'b'");
    }
}

using System.Text.Json;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

/// <summary>Tests <c>redislock waits</c>.</summary>
public sealed class WaitsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Waits_prints_lines_or_JSON_with_Redis_and_with_the_service(bool usesService)
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = usesService ? await LockServer.StartAsync($"Redis:ConnectionString={redis.ConnectionString}") : null;
        Task<Redislock.Result> RunAsync(params string[] arguments) => service?.RunAsync(arguments) ?? Redislock.RunAsync(redis, arguments);
        await RunAsync("acquire", "--key", "a&b\n", "--ttl", "10m", "--owner", "job 7");
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis.ConnectionString });
        await using var caller = new WaitingCaller(locks, "c\td", "a&b\n");
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.ListWaitsAsync()).Count == 1, "the wait is listed");

        var cells = (await RunAsync("waits")).Output.Split('\t');
        var wait = JsonElement.Parse((await RunAsync("waits", "a&b", "--json")).Output).EnumerateArray().ShouldHaveSingleItem();
        var none = await RunAsync("waits", "a&c", "--json");

        cells[..^1].ShouldBe([$"checkout ({wait.GetProperty("machine")}/{Environment.ProcessId})", "c\\u0009d", "a&b\\u000A", "job 7"]);
        wait.EnumerateObject().Select(field => field.Name).ShouldBe(["name", "holds", "owner", "machine", "processId", "waited", "holders"]);
        wait.GetProperty("holds")[0].GetString().ShouldBe("c\td");
        wait.GetProperty("waited").GetDouble().ShouldBeInRange(0.5, 300);
        none.ExitCode.ShouldBe(0);
        none.Output.ShouldBe("[]\n");
    }

    [Fact]
    public async Task Waits_exits_with_69_during_an_outage()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.KillAsync();

        (await Redislock.RunAsync(redis, "waits", "--timeout", "1s")).ExitCode.ShouldBe(ExitStatus.Unavailable);
    }
}

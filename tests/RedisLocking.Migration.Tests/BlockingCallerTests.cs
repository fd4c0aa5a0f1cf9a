using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Migration.Tests;

/// <summary>Runs up to 200 synchronous callers in a process whose thread pool has no free thread and can't grow.</summary>
[Tier.System]
public sealed class BlockingCallerTests
{
    private static readonly string[] FreeLocks = ["RedLock: ok", "DistributedLock: ok"];
    private static readonly string[] AllKinds = [.. FreeLocks, "one lock: ok", "semaphore: ok", "upgrades: ok"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task With_a_connection_string_they_need_no_second_thread(bool onLeastClient) =>
        (await OnRedisAsync("own", onLeastClient)).ShouldBe([.. AllKinds, "two providers: ok"]);

    [Theory]
    [InlineData("dedicated")]
    [InlineData("traced")]
    [InlineData("background")]
    [InlineData("memory")]
    public async Task In_other_set_ups_they_need_none_either(string setUp) => (await OnRedisAsync(setUp)).ShouldBe(AllKinds);

    [Fact]
    public async Task They_need_none_if_another_thread_takes_the_next_step_for_them() =>
        (await OnRedisAsync("mixed")).ShouldBe(["reader: ok", "mutex: ok", "semaphore: ok", "writer: ok", "last free thread: ok"]);

    [Fact]
    public async Task Together_with_the_old_libraries_they_get_free_locks() => (await OnRedisAsync("together")).ShouldBe(FreeLocks);

    [Fact]
    public async Task On_a_quorum_they_get_free_locks()
    {
        await using var servers = await ThreeServers.StartAsync();

        (await RunAsync(string.Join(' ', servers.Addresses), "quorum", onLeastClient: false)).ShouldBe(FreeLocks);
    }

    [Fact]
    public async Task If_the_client_of_the_application_needs_the_pool_the_error_names_the_pool()
    {
        var error = (await OnRedisAsync("given", onLeastClient: true)).ShouldHaveSingleItem();

        error.ShouldContain("the thread pool of this process is starved");
        error.ShouldContain("ThreadPool.SetMinThreads");
    }

    private static async Task<List<string>> OnRedisAsync(string setUp, bool onLeastClient = false)
    {
        await using var server = await RedisServer.StartAsync();
        return await RunAsync(server.ConnectionString, setUp, onLeastClient);
    }

    private static async Task<List<string>> RunAsync(string redis, string setUp, bool onLeastClient)
    {
        await using var worker = onLeastClient
            ? await WorkerProcess.StartOnLeastClientAsync(redis, "blocking", setUp)
            : await WorkerProcess.StartAsync(redis, "blocking", setUp);
        List<string> lines = [];
        while (await worker.NextLineOrEndAsync() is { } line)
            lines.Add(line);
        return lines;
    }
}

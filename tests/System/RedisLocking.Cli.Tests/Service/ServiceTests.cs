using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Service;

/// <summary>Tests the commands against a lock service with in-memory locks.</summary>
public sealed class ServiceTests : IAsyncLifetime
{
    private LockServer _service = null!;

    public async ValueTask InitializeAsync() => _service = await LockServer.StartAsync();

    public ValueTask DisposeAsync() => _service.DisposeAsync();

    [Fact]
    public async Task Runs_through_the_service_are_sequential_and_conflict_without_a_wait()
    {
        using var journal = new Journal();
        await using var holder = _service.Start("run", "--key", "a/b ü?", "--wait", "50s", "--", "sh", "-c", "echo $REDISLOCK_TOKEN; read -r line");
        long.Parse(await holder.NextLineAsync()).ShouldBeGreaterThan(0);

        var rejected = await _service.RunAsync("run", "--key", "a/b ü?", "--", "true");
        rejected.ExitCode.ShouldBe(ExitStatus.Conflict);
        rejected.Error.ShouldBe("redislock: lock 'a/b ü?' is held by another caller.\n");
        await using var waiter = _service.Start(["run", "--key", "a/b ü?", "--wait", "50s", "--", .. journal.CreateCommand("waiter", "0")]);
        await Eventually.BecomesTrueAsync(
            async () => (await _service.RunAsync("list", "a/b", "--json")).Output.Contains("\"waiters\":1", StringComparison.Ordinal),
            "the second process is queued",
            TimeSpan.FromMinutes(1));
        journal.Lines.ShouldBeEmpty();
        await holder.WriteAsync("end\n");

        (await holder.WaitForExitAsync()).ExitCode.ShouldBe(0);
        (await waiter.WaitForExitAsync()).ExitCode.ShouldBe(0);
        journal.ShouldBeSequential(1);
    }

    [Fact]
    public async Task Lease_can_be_acquired_renewed_and_released_through_the_service()
    {
        var acquired = JsonElement.Parse((await _service.RunAsync("acquire", "--key", "script", "--ttl", "10m", "--json")).Output);
        var handle = acquired.GetProperty("lease").GetString()!;
        acquired.GetProperty("expiresIn").GetDouble().ShouldBe(600);

        var renewed = JsonElement.Parse((await _service.RunAsync("renew", handle, "--json")).Output);
        renewed.GetProperty("token").GetInt64().ShouldBe(acquired.GetProperty("token").GetInt64());
        (await _service.RunAsync("release", handle)).Output.ShouldBe("released\n");
        (await _service.RunAsync("release", handle)).ExitCode.ShouldBe(ExitStatus.Lost);
        (await _service.RunAsync("renew", handle)).ExitCode.ShouldBe(ExitStatus.Lost);
        (await _service.RunAsync("release", "no-handle")).ExitCode.ShouldBe(ExitStatus.Usage);
    }

    [Fact]
    public async Task Read_write_locks_and_semaphores_work_through_the_service()
    {
        (await _service.RunAsync("acquire", "--key", "book", "--mode", "read")).ExitCode.ShouldBe(0);
        (await _service.RunAsync("acquire", "--key", "book", "--mode", "read")).ExitCode.ShouldBe(0);
        (await _service.RunAsync("acquire", "--key", "book", "--mode", "write")).ExitCode.ShouldBe(ExitStatus.Conflict);
        (await _service.RunAsync("acquire", "--key", "slots", "--permits", "1")).ExitCode.ShouldBe(0);
        (await _service.RunAsync("acquire", "--key", "slots", "--permits", "1")).ExitCode.ShouldBe(ExitStatus.Conflict);
    }

    [Fact]
    public async Task Lock_held_as_a_different_kind_exits_with_64()
    {
        await _service.RunAsync("acquire", "--key", "report");

        var rejected = await _service.RunAsync("run", "--key", "report", "--mode", "read", "--", "true");

        rejected.ExitCode.ShouldBe(ExitStatus.Usage);
        rejected.Error.ShouldBe(
            "redislock: Lock 'report' is held as a mutex but was requested as a reader-writer lock. Use a different name for each lock type.\n");
    }

    [Fact]
    public async Task Run_succeeds_behind_a_proxy_that_duplicates_requests()
    {
        await using var proxy = new DuplicatingProxy(_service.Address);

        await using var run = Redislock.StartWith(new() { ["REDISLOCK_SERVER"] = proxy.Address }, "run", "--key", "job", "--", "echo", "done");
        var result = await run.WaitForExitAsync();

        result.ExitCode.ShouldBe(0);
        result.Output.ShouldBe("done\n");
        result.Error.ShouldBe("");
        proxy.DuplicatedMethods.ShouldContain("DELETE");
        (await _service.RunAsync("run", "--key", "job", "--", "true")).ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task List_through_the_service_has_the_same_format_as_with_Redis()
    {
        await _service.RunAsync("acquire", "--key", "listed", "--owner", "job 7", "--ttl", "10m");

        (await _service.RunAsync("list", "listed")).Output.Split('\t')[..3].ShouldBe(["listed", "mutex", "job 7"]);
    }

    [Fact]
    public async Task Break_through_the_service_stops_the_run_that_held_the_lock()
    {
        // The short grace period leaves 5 seconds for a slow renewal.
        await using var run = _service.Start(
            "run", "--key", "broken", "--ttl", "9s", "--grace", "500ms", "--owner", "slow", "--", "sh", "-c", "echo held; exec sleep 300");
        await run.NextLineAsync();

        (await _service.RunAsync("break", "broken", "--yes")).Output.ShouldStartWith("broken: force-released from slow;");

        (await run.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Lost);
        (await _service.RunAsync("break", "broken", "--yes")).ExitCode.ShouldBe(1);
    }

    [Fact]
    public async Task Leader_elected_through_the_service_is_exclusive_and_campaigns_again_after_a_break()
    {
        string[] command = ["--", "sh", "-c", "echo $REDISLOCK_TOKEN; read -r line"];
        await using var first = _service.Start(["elect", "--name", "a/b ü?", "--value", "ü", "--ttl", "9s", "--grace", "500ms", .. command]);
        var token = long.Parse(await first.NextLineAsync());
        (await _service.RunAsync("list", "a/b")).Output.Split('\t')[..2].ShouldBe(["a/b ü?", "election"]);

        (await _service.RunAsync("break", "a/b ü?", "--yes")).ExitCode.ShouldBe(0);
        long.Parse(await first.NextLineAsync()).ShouldBeGreaterThan(token);

        await using var second = _service.Start(["elect", "--name", "a/b ü?", "--ttl", "10s", .. command]);
        var secondLeads = second.NextLineAsync();
        await Eventually.BecomesTrueAsync(
            async () => (await _service.RunAsync("list", "a/b", "--json")).Output.Contains("\"waiters\":1", StringComparison.Ordinal),
            "the second process is queued",
            TimeSpan.FromMinutes(1));
        secondLeads.IsCompleted.ShouldBeFalse();
        first.Signal(Redislock.SigTerm);

        (await first.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Terminated);
        await secondLeads;
    }

    [Fact]
    public async Task Watch_prints_the_events_of_the_service()
    {
        await using var watch = _service.Start("watch", "watched", "--json");
        var line = watch.NextLineAsync();
        while (!line.IsCompleted)
        {
            // Events are missed until the stream is open, so keep producing them.
            await _service.RunAsync("acquire", "--key", $"watched {Guid.NewGuid():N}");
        }

        JsonElement.Parse(await line).GetProperty("type").GetString().ShouldBe("granted");
        watch.Signal(Redislock.SigTerm);
        (await watch.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Terminated);
    }

    [Fact]
    public async Task Command_is_stopped_before_the_TTL_expires_when_the_service_is_killed()
    {
        await using var service = await LockServer.StartAsync();
        await using var run = service.Start("run", "--key", "job", "--ttl", "6s", "--", "sh", "-c", "echo $$; exec sleep 300");
        var child = Pids.Parse(await run.NextLineAsync());

        using var pauses = new PauseDetector();
        var stopwatch = Stopwatch.StartNew();
        await service.KillAsync();
        await Eventually.BecomesTrueAsync(() => !Pids.IsAlive(child), "the command has exited");

        stopwatch.Elapsed.ShouldBeLessThan(TimeSpan.FromSeconds(6) + pauses.GetMaxPause());
        (await run.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Lost);
    }

    [Fact]
    public async Task Unreachable_service_exits_with_69()
    {
        await using var run = Redislock.StartWith(
            new() { ["REDISLOCK_SERVER"] = "http://127.0.0.1:1", ["REDISLOCK_TIMEOUT"] = "1s" }, "run", "--key", "k", "--", "true");

        var result = await run.WaitForExitAsync();

        result.ExitCode.ShouldBe(ExitStatus.Unavailable);
        result.Error.ShouldContain("http://127.0.0.1:1/ could not be reached");
    }

    [Theory]
    [InlineData("jobs")]
    [InlineData("list")]
    public async Task Listing_reports_an_unreachable_service_without_a_lock_name(string command)
    {
        var address = $"http://127.0.0.1:{LoopbackPort.Pick()}/";
        await using var run = Redislock.StartWith(new() { ["REDISLOCK_SERVER"] = address }, command);

        var result = await run.WaitForExitAsync();

        result.ExitCode.ShouldBe(ExitStatus.Unavailable);
        result.Error.ShouldStartWith($"redislock: The lock service at {address} could not be reached");
    }

    [Fact]
    public async Task Missing_or_insufficient_API_key_exits_with_77()
    {
        const string key = "the key of a reader";
        await using var guarded = await LockServer.StartAsync(
            "Service:ApiKeys:0:Name=reader",
            $"Service:ApiKeys:0:Hash=sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)))}",
            "Service:ApiKeys:0:Scopes:0=read");

        var withoutKey = await guarded.RunAsync("list");
        withoutKey.ExitCode.ShouldBe(ExitStatus.AccessDenied);
        withoutKey.Error.ShouldContain("REDISLOCK_API_KEY");
        (await guarded.RunAsync("list", "--api-key", key)).ExitCode.ShouldBe(0);
        await using var run = Redislock.StartWith(
            new() { ["REDISLOCK_SERVER"] = guarded.Address, ["REDISLOCK_API_KEY"] = key }, "run", "--key", "k", "--", "true");
        (await run.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.AccessDenied);
    }

    [Fact]
    public async Task Bench_works_through_the_service() => (await _service.RunAsync("bench", "--for", "200ms", "--json")).Output.ShouldContain("\"handOff\"");
}

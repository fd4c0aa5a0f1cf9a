using System.Text.Json.Nodes;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

/// <summary>Tests the output on a terminal, which is simulated by <c>script</c> from util-linux.</summary>
[Extended]
public sealed class TerminalTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Fact]
    public async Task List_prints_a_table_on_a_terminal()
    {
        await Redislock.RunAsync(redis.Server, "acquire", "--key", "table:[red]a", "--ttl", "10m", "--owner", "[o]");

        var output = await RunInTerminalAsync("", "list", "table:");

        output.ShouldContain("held by");
        output.ShouldContain("held for");
        output.ShouldContain("can span consecutive holders");
        output.ShouldContain("table:[red]a");
        output.ShouldContain("[o]");
    }

    [Fact]
    public async Task Empty_list_includes_its_prefixes_only_on_a_terminal()
    {
        var all = await RunInTerminalAsync("", "list", "--prefix", "staging");
        var filtered = await RunInTerminalAsync("", "list", "unused:");
        var piped = await Redislock.RunAsync(redis.Server, "list", "unused:");

        all.ShouldContain("no locks are held under the key prefix 'staging'");
        filtered.ShouldContain("no locks that start with 'unused:' are held under the key prefix 'locks'");
        piped.Output.ShouldBeEmpty();
    }

    [Fact]
    public async Task Minimum_hold_is_marked_in_the_table_and_JSON_but_not_in_plain_lines()
    {
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis.Server.ConnectionString });
        await using var working = await locks.Mutex("hold:working", new LeaseOptions { Owner = "released-by-name" }).AcquireAsync(TimeSpan.FromSeconds(30));
        var handle = (await Redislock.RunAsync(redis.Server, "acquire", "--key", "hold:done", "--min-hold", "10m", "--owner", "o")).Output.Trim();
        await Redislock.RunAsync(redis.Server, "release", handle);

        var output = await RunInTerminalAsync("", "list", "hold:d");
        var json = JsonNode.Parse((await Redislock.RunAsync(redis.Server, "list", "hold:", "--json")).Output)!.AsArray();
        var cells = (await Redislock.RunAsync(redis.Server, "list", "hold:d")).Output.Split('\t');

        output.ShouldContain("o: released, in its minimum hold");
        json.Select(info => (bool?)info!["holders"]![0]!["released"]).ShouldBe([true, null]);
        cells.Length.ShouldBe(5);
        cells[2].ShouldBe("o");
    }

    [Fact]
    public async Task Waits_prints_a_table_on_a_terminal()
    {
        await Redislock.RunAsync(redis.Server, "acquire", "--key", "w:[red]a", "--ttl", "10m", "--owner", "o");
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis.Server.ConnectionString });
        await using var caller = new WaitingCaller(locks, "w:b", "w:[red]a");
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.ListWaitsAsync()).Count > 0, "the wait is listed");

        var output = await RunInTerminalAsync("", "waits", "w:");

        output.ShouldContain("waits for");
        output.ShouldContain("w:[red]a");
    }

    [Theory]
    [InlineData("persistence", "doctor")]
    [InlineData("handoff", "bench", "--for", "200ms")]
    public async Task Result_is_printed_after_the_spinner(string result, params string[] arguments) =>
        (await RunInTerminalAsync("", arguments)).ShouldContain(result);

    [Theory]
    [InlineData("y\n", 0)]
    [InlineData("n\n", 1)]
    public async Task Break_prompts_for_confirmation_on_a_terminal(string input, int remainingLockCount)
    {
        await Redislock.RunAsync(redis.Server, "acquire", "--key", $"prompt {remainingLockCount}", "--ttl", "10m", "--owner", "job 7");

        var output = await RunInTerminalAsync(input, "break", $"'prompt {remainingLockCount}'");

        output.ShouldContain("is held by job 7. Force-release it? [y/N]");
        (await redis.Server.CliAsync("EXISTS", $"locks:{{prompt {remainingLockCount}}}")).Number.ShouldBe(remainingLockCount);
    }

    [Theory]
    [InlineData("narrow:a")]
    [InlineData("narrow:nightly invoice export")]
    [InlineData("idempotency:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef")]
    public async Task Names_and_states_are_not_split_at_80_columns(string name)
    {
        var options = new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) };
        await using var locks = new RedisLockProvider(options);
        await locks.Job(name).RegisterAsync();
        await Redislock.RunAsync(redis.Server, "acquire", "--key", name, "--ttl", "10m", "--owner", "the night shift of the billing team");

        var jobs = await RunInTerminalAsync(columns: 80, "", "jobs", $"'{name}'");
        var list = await RunInTerminalAsync(columns: 80, "", "list", $"'{name}'");

        jobs.ShouldContain(name);
        jobs.ShouldContain("not-started");
        list.ShouldContain(name);
        list.ShouldContain("mutex");
    }

    [Fact]
    public async Task Requested_run_is_shown_below_the_job_table()
    {
        var options = new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) };
        await using var locks = new RedisLockProvider(options);
        await locks.Job("extra:[red]", new() { Scheduler = new("Shop") { Schedule = "@daily" } }).RecordSchedulerAsync(DateTimeOffset.UtcNow);
        await locks.Administration.RequestJobRunAsync("extra:[red]");

        (await RunInTerminalAsync("", "jobs", "extra:")).ShouldContain("extra:[red]: extra run requested (requested 2");
    }

    private Task<string> RunInTerminalAsync(string input, params string[] arguments) => RunInTerminalAsync(columns: 120, input, arguments);

    private async Task<string> RunInTerminalAsync(int columns, string input, params string[] arguments)
    {
        var command = $"stty cols {columns} rows 40; " + string.Join(' ', Redislock.Command.Select(word => $"'{word}'").Concat(arguments));
        var script = new Command("script", "-qec", command, "/dev/null") { Input = input, Timeout = TimeSpan.FromMinutes(1) };
        script.Environment["REDISLOCK_REDIS"] = redis.Server.ConnectionString;
        script.Environment["REDISLOCK_TIMEOUT"] = "30s";
        script.Environment["TERM"] = "xterm";
        return (await script.RunAsync()).Output;
    }
}

using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Running;

/// <summary>Tests the <c>run</c> command.</summary>
public sealed class RunTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Fact]
    public async Task Two_runs_with_the_same_key_execute_sequentially()
    {
        using var journal = new Journal();
        await using var first = Redislock.Start(redis.Server, ["run", "--key", "two", "--wait", "50s", "--", .. journal.CreateCommand("one")]);
        await using var second = Redislock.Start(redis.Server, ["run", "--key", "two", "--wait", "50s", "--", .. journal.CreateCommand("other")]);

        (await first.WaitForExitAsync()).ExitCode.ShouldBe(0);
        (await second.WaitForExitAsync()).ExitCode.ShouldBe(0);
        journal.ShouldBeSequential(2);
    }

    [Fact]
    public async Task Arguments_and_variables_that_are_not_UTF_8_arrive_unchanged()
    {
        // .NET can't pass such bytes, so a shell that runs under another lock starts the tool.
        const string Script = """
            FOLDER=$(printf 'd\351') "$@" run --key bytes -- sh -c 'printf %s "$0$1$2$FOLDER" | od -An -tx1' "$(printf 'a\351')" "$(printf 'a\350')" ü
            """;

        var result = await Redislock.RunAsync(redis.Server, ["run", "--key", "around-bytes", "--", "sh", "-c", Script, "sh", .. Redislock.Command]);

        // The bytes of the three arguments and the variable: two invalid arguments, "ü" in UTF-8, and the invalid variable.
        result.Output.Trim().ShouldBe("61 e9 61 e8 c3 bc 64 e9");
    }

    [Fact]
    public async Task Run_without_a_wait_exits_with_75_when_the_lock_is_held()
    {
        await using var holder = Redislock.Start(redis.Server, "run", "--key", "busy", "--", "sh", "-c", "echo held; read -r line");
        await holder.NextLineAsync();

        var second = await Redislock.RunAsync(redis.Server, "run", "--key", "busy", "--wait", "0", "--", "echo", "never");

        second.ExitCode.ShouldBe(ExitStatus.Conflict);
        second.Output.ShouldBeEmpty();
        second.Error.ShouldBe("redislock: lock 'busy' is held by another caller.\n");
        await holder.WriteAsync("end\n");
        (await holder.WaitForExitAsync()).ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task Wait_timeout_exits_with_75_and_reports_the_duration()
    {
        await using var holder = Redislock.Start(redis.Server, "run", "--key", "long", "--", "sh", "-c", "echo held; read -r line");
        await holder.NextLineAsync();

        var second = await Redislock.RunAsync(redis.Server, "run", "--key", "long", "--wait", "300ms", "--", "true");

        second.ExitCode.ShouldBe(ExitStatus.Conflict);
        second.Error.ShouldContain("waited 300 ms");
    }

    [Theory]
    [InlineData("exit 3", 3)]
    [InlineData("exit 0", 0)]
    [InlineData("kill -KILL $$", 137)]
    public async Task Run_returns_the_exit_code_of_the_command(string script, int code) =>
        (await Redislock.RunAsync(redis.Server, "run", "--key", $"code {code}", "--", "sh", "-c", script)).ExitCode.ShouldBe(code);

    [Fact]
    public async Task Command_receives_the_token_the_key_and_its_unchanged_arguments()
    {
        string[] run =
        [
            "run", "--key", "a b",
            "--", "sh", "-c", """printf '%s\n' "$REDISLOCK_TOKEN" "$REDISLOCK_KEY" "$@" """, "sh", "--key", "@file", "[suggest]",
            "--", "", "ü*",
        ];

        var first = (await Redislock.RunAsync(redis.Server, run)).Output.Split('\n');
        var second = (await Redislock.RunAsync(redis.Server, run)).Output.Split('\n');

        first[1..^1].ShouldBe(["a b", "--key", "@file", "[suggest]", "--", "", "ü*"]);
        long.Parse(second[0]).ShouldBeGreaterThan(long.Parse(first[0]));
    }

    [Fact]
    public async Task Command_inherits_the_standard_streams()
    {
        await using var run = Redislock.Start(redis.Server, "run", "--key", "streams", "--", "sh", "-c", "cat; echo wrong >&2");
        await run.WriteAsync("through\n");
        run.CloseInput();

        var result = await run.WaitForExitAsync();

        result.Output.ShouldBe("through\n");
        result.Error.ShouldBe("wrong\n");
    }

    [Fact]
    public async Task Command_receives_SIGPIPE_when_its_reader_closes_the_pipe()
    {
        // .NET ignores SIGPIPE, and the command must not inherit that.
        var result = await Redislock.RunAsync(redis.Server, "run", "--key", "pipe", "--", "bash", "-c", "yes | head -n 1; echo ${PIPESTATUS[0]}");

        // The exit code 141 is 128 plus the number of SIGPIPE.
        result.Output.ShouldBe("y\n141\n");
    }

    [Fact]
    public async Task Readers_run_concurrently_and_exclude_a_writer()
    {
        await using var reader = Redislock.Start(redis.Server, "run", "--key", "book", "--mode", "read", "--", "sh", "-c", "echo held; read -r line");
        await reader.NextLineAsync();

        (await Redislock.RunAsync(redis.Server, "run", "--key", "book", "--mode", "read", "--", "true")).ExitCode.ShouldBe(0);
        (await Redislock.RunAsync(redis.Server, "run", "--key", "book", "--mode", "write", "--", "true")).ExitCode.ShouldBe(ExitStatus.Conflict);
    }

    [Fact]
    public async Task Permits_limit_the_number_of_concurrent_runs()
    {
        string[] hold = ["run", "--key", "slots", "--permits", "2", "--", "sh", "-c", "echo held; read -r line"];
        await using var first = Redislock.Start(redis.Server, hold);
        await using var second = Redislock.Start(redis.Server, hold);
        await first.NextLineAsync();
        await second.NextLineAsync();

        (await Redislock.RunAsync(redis.Server, hold)).ExitCode.ShouldBe(ExitStatus.Conflict);
    }

    [Fact]
    public async Task Run_writes_JSON_events_to_standard_error()
    {
        var result = await Redislock.RunAsync(redis.Server, "run", "--json", "--key", "events", "--", "sh", "-c", "exit 4");

        result.Output.ShouldBeEmpty();
        var lines = result.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        lines.Length.ShouldBe(2);
        lines[0].ShouldStartWith("""{"event":"acquired","name":"events","token":""");
        lines[1].ShouldEndWith("""
            "exitCode":4}
            """);
    }

    [Fact]
    public async Task Locks_with_different_prefixes_are_independent()
    {
        await using var holder = Redislock.Start(redis.Server, "run", "--key", "mine", "--", "sh", "-c", "echo held; read -r line");
        await holder.NextLineAsync();

        (await Redislock.RunAsync(redis.Server, "run", "--prefix", "others", "--key", "mine", "--", "true")).ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task Script_without_a_shebang_runs_in_the_shell()
    {
        var script = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(script, "echo from $1\n");
            File.SetUnixFileMode(script, UnixFileMode.UserRead | UnixFileMode.UserExecute);

            (await Redislock.RunAsync(redis.Server, "run", "--key", "script", "--", script, "here")).Output.ShouldBe("from here\n");
        }
        finally
        {
            File.Delete(script);
        }
    }
}

using System.Net;
using System.Net.Sockets;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

/// <summary>Tests that errors are reported as one line on standard error and through the exit code.</summary>
public sealed class BadInputTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Theory]
    [InlineData(64, "run needs a command after --", "run", "--key", "k")]
    [InlineData(64, "run needs a command after --", "run", "--key", "k", "--")]
    [InlineData(64, "'--key' is required", "run", "--", "true")]
    [InlineData(64, "must not be empty", "run", "--key", "", "--", "true")]
    [InlineData(
        64, "--wait takes a number and a unit, such as 250ms, 30s, 5m or 24h; '10' is not a duration", "run", "--key", "k", "--wait", "10",
        "--", "true")]
    [InlineData(64, "--ttl must be from 100ms to 24h, but is '25h'", "run", "--key", "k", "--ttl", "25h", "--", "true")]
    [InlineData(64, "--grace must be at most half of the TTL, 15s of 30s, but is '16s'", "run", "--key", "k", "--grace", "16s", "--", "true")]
    [InlineData(64, "--permits must be from 1 to 1,000,000, but is 0", "run", "--key", "k", "--permits", "0", "--", "true")]
    [InlineData(64, "--mode and --permits cannot be used together", "run", "--key", "k", "--permits", "2", "--mode", "read", "--", "true")]
    [InlineData(64, "--mode must be read or write, but is 'append'", "run", "--key", "k", "--mode", "append", "--", "true")]
    [InlineData(64, "Owner must not contain control characters", "run", "--key", "k", "--owner", "a\nb", "--", "true")]
    [InlineData(64, "'0 2 * *' has 4 fields", "run", "--key", "k", "--cron", "0 2 * *", "--", "true")]
    [InlineData(64, "The time zone 'Berlin' is unknown", "run", "--key", "k", "--cron", "* * * * *", "--time-zone", "Berlin", "--", "true")]
    [InlineData(64, "--attempts must be 1 or more, but is 0", "run", "--key", "k", "--cron", "* * * * *", "--attempts", "0", "--", "true")]
    [InlineData(64, "--time-zone and --attempts require --cron", "run", "--key", "k", "--attempts", "2", "--", "true")]
    [InlineData(64, "--cron cannot be used with --mode", "run", "--key", "k", "--cron", "* * * * *", "--permits", "2", "--", "true")]
    [InlineData(64, "--cron cannot be used with --min-hold", "run", "--key", "k", "--cron", "* * * * *", "--min-hold", "1m", "--", "true")]
    [InlineData(64, "--min-hold must be at most 24h, but is '25h'", "acquire", "--key", "k", "--min-hold", "25h")]
    [InlineData(64, "elect needs a command after --", "elect", "--name", "k")]
    [InlineData(64, "'--name' is required", "elect", "--", "true")]
    [InlineData(64, "--grace must be at most half of the TTL, 5s of 10s, but is '6s'", "elect", "--name", "k", "--ttl", "10s", "--grace", "6s", "--", "true")]
    [InlineData(64, "There is no option '--wait'", "elect", "--name", "k", "--wait", "1m", "--", "true")]
    [InlineData(64, "'ls' is not an option. Write the command after --", "elect", "--name", "k", "ls", "-l")]
    [InlineData(127, "command 'no-such-command' was not found in PATH", "run", "--key", "k", "--", "no-such-command")]
    [InlineData(127, "command './no-such-command' was not found", "run", "--key", "k", "--", "./no-such-command")]
    [InlineData(126, "'/etc/passwd' is not executable", "run", "--key", "k", "--", "/etc/passwd")]
    [InlineData(126, "'/tmp' is not executable", "run", "--key", "k", "--", "/tmp")]
    [InlineData(64, "a lease handle", "release", "no handle!")]
    [InlineData(64, "the lease handle is missing", "renew")]
    [InlineData(64, "--timeout (or REDISLOCK_TIMEOUT) must be from 10ms to 1m, but is '5m'", "list", "--timeout", "5m")]
    [InlineData(64, "--redis and --server cannot be used together", "list", "--redis", "a", "--server", "http://b")]
    [InlineData(64, "--server (or REDISLOCK_SERVER) must be a URL", "list", "--server", "locks.example.org")]
    [InlineData(64, "--api-key is for a lock service", "list", "--redis", "a", "--api-key", "b")]
    [InlineData(64, "--prefix is for a Redis", "list", "--server", "http://b", "--prefix", "p")]
    [InlineData(64, "redislock: --prefix (or REDISLOCK_PREFIX, or RedisLocking__KeyPrefix) must be 1 to 128 characters", "list", "--prefix", "{a}")]
    [InlineData(64, "redislock: --prefix (or REDISLOCK_PREFIX, or RedisLocking__KeyPrefix) must be 1 to 128 characters", "doctor", "--prefix", "{a}")]
    [InlineData(64, "--password-file is for a Redis", "list", "--server", "http://127.0.0.1:1", "--password-file", "p")]
    [InlineData(
        64,
        "--password-file (or REDISLOCK_PASSWORD_FILE) cannot be used: the file 'no-such-file' does not exist",
        "list",
        "--password-file",
        "no-such-file")]
    [InlineData(64, "doctor is for a Redis server", "doctor", "--server", "http://127.0.0.1:1")]
    [InlineData(64, "--store-prefix must have 1 to 103 characters", "doctor", "--store-prefix", "{a}")]
    [InlineData(64, "--interval must be 50ms or more", "watch", "--interval", "1ms")]
    [InlineData(64, "--for must be at most 10m", "bench", "--for", "1h")]
    [InlineData(64, "completions supports bash and zsh, but not 'fish'", "completions", "fish")]
    [InlineData(64, "There is no option '--nonsense'", "list", "--nonsense")]
    [InlineData(64, "There is no option '--wiat'", "run", "--key", "k", "--wiat", "1m", "--", "true")]
    [InlineData(64, "'ls' is not an option. Write the command after --", "run", "--key", "k", "ls", "-l")]
    [InlineData(64, "See 'redislock --help'")]
    public async Task Invalid_command_line_is_rejected_with_a_one_line_error(int exitCode, string expectedError, params string[] arguments)
    {
        var result = await Redislock.RunAsync(redis.Server, arguments);

        result.ExitCode.ShouldBe(exitCode, result.Error);
        result.Output.ShouldBeEmpty();
        result.Error.ShouldStartWith("redislock: ");
        result.Error.ShouldContain(expectedError, Case.Insensitive);
        result.Error.TrimEnd().ShouldNotContain("\n");
    }

    [Theory]
    [InlineData("doctor redis://default:s3cr3t@127.0.0.1:1", "write it in quotes after --redis")]
    [InlineData("list --url=redis://:s3cr3t@127.0.0.1:1", "There is no option '--url=***'")]
    [InlineData("list --json --password=s3cr3t", "There is no option '--password=***'")]
    [InlineData("list -as3cr3t", "There is no option '-a***'")]
    [InlineData("list -a s3cr3t", "There is no option '-a'")]
    [InlineData("doctor -as3cr3t", "'-a***'")]
    [InlineData("-ps3cr3t list", "'-p***'")]
    [InlineData("run --key k -as3cr3t -- true", "'-a***'")]
    [InlineData("list --password s3cr3t", "There is no option '--password'")]
    [InlineData("doctor --redis 127.0.0.1:1, password=s3cr3t", "'***'")]
    [InlineData("doctor --redis 127.0.0.1:1,password=my s3cr3t", "'***'")]
    [InlineData("run --key k --redis 127.0.0.1:1, password=s3cr3t -- true", "'***' is not an option")]
    [InlineData("acquire --key k --permits=redis://:s3cr3t@127.0.0.1:1", "'--permits'")]
    [InlineData("acquire --key k --mode redis://:s3cr3t@127.0.0.1:1", "--mode must be read or write")]
    [InlineData("list --redis 127.0.0.1:1,password=s3cr3t --jsno", "There is no option '--jsno'")]
    public async Task Usage_error_does_not_show_a_password(string commandLine, string expectedError)
    {
        var result = await Redislock.RunAsync(redis.Server, commandLine.Split(' '));

        result.ExitCode.ShouldBe(ExitStatus.Usage, result.Error);
        result.Error.ShouldContain(expectedError);
        (result.Output + result.Error).ShouldNotContain("s3cr3t");
    }

    [Fact]
    public async Task Leader_value_is_limited_to_64_KB()
    {
        var result = await Redislock.RunAsync(redis.Server, "elect", "--name", "k", "--value", new string('x', IElection.MaxValueBytes + 1), "--", "true");

        result.ExitCode.ShouldBe(ExitStatus.Usage);
        result.Error.ShouldBe("redislock: A leader's value must be at most 65,536 bytes of UTF-8; this one has 65537.\n");
    }

    [Fact]
    public async Task Missing_command_acquires_no_lock()
    {
        (await Redislock.RunAsync(redis.Server, "run", "--key", "unused", "--", "no-such-command")).ExitCode.ShouldBe(ExitStatus.NotFound);

        (await redis.Server.CliAsync("EXISTS", "locks:{unused}")).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Missing_interpreter_exits_with_127_and_releases_the_lock()
    {
        var script = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(script, "#!/no/such/interpreter\n");
            File.SetUnixFileMode(script, UnixFileMode.UserRead | UnixFileMode.UserExecute);

            (await Redislock.RunAsync(redis.Server, "run", "--key", "late", "--", script)).ExitCode.ShouldBe(ExitStatus.NotFound);
            (await redis.Server.CliAsync("EXISTS", "locks:{late}")).Number.ShouldBe(0);
        }
        finally
        {
            File.Delete(script);
        }
    }

    [Fact]
    public async Task Error_is_written_as_JSON_with_the_json_option()
    {
        var result = await Redislock.RunAsync(redis.Server, "run", "--json", "--key", "k", "--", "no-such-command");

        result.Error.ShouldBe("""{"error":"not-found","message":"command 'no-such-command' was not found in PATH.","exitCode":127}""" + "\n");
    }

    [Fact]
    public async Task Missing_Redis_password_is_reported()
    {
        await using var protectedRedis = await RedisServer.StartAsync(new RedisServerOptions { Password = "secret" });

        // The timeout must exceed the client's connect timeout of 5 seconds, because the cause of the failure is unknown until then.
        var result = await Redislock.RunAsync(redis.Server, "run", "--redis", protectedRedis.Endpoint, "--timeout", "15s", "--key", "k", "--", "true");

        result.ExitCode.ShouldBe(ExitStatus.Unavailable);
        result.Error.ShouldContain("password");
        (await Redislock.RunAsync(redis.Server, "run", "--redis", protectedRedis.ConnectionString, "--key", "k", "--", "true")).ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task Unreachable_Redis_exits_with_69()
    {
        var result = await Redislock.RunAsync(redis.Server, "run", "--redis", "127.0.0.1:1", "--timeout", "1s", "--key", "k", "--", "true");

        result.ExitCode.ShouldBe(ExitStatus.Unavailable);
        result.Error.ShouldContain("it is unknown whether it is free");
    }

    [Theory]
    [InlineData("jobs")]
    [InlineData("list", "--json")]
    [InlineData("run", "--key", "k", "--", "true")]
    public async Task Timeout_of_a_slow_Redis_advises_the_timeout_option(string command, params string[] arguments)
    {
        using var silentServer = new TcpListener(IPAddress.Loopback, port: 0);
        silentServer.Start();

        var result = await Redislock.RunAsync(redis.Server, [command, "--redis", $"{silentServer.LocalEndpoint}", "--timeout", "500ms", .. arguments]);

        result.ExitCode.ShouldBe(ExitStatus.Unavailable);
        result.Error.ShouldContain("increase --timeout");
        result.Error.ShouldNotContain(nameof(RedisLockOptions.OperationDeadline));
    }

    [Fact]
    public async Task TTL_below_three_round_trips_is_rejected_with_the_measured_time()
    {
        await using var slowProxy = TcpProxy.Start(redis.Server.Port);
        slowProxy.DelayToServer = TimeSpan.FromMilliseconds(100);

        var result = await Redislock.RunAsync(redis.Server, "run", "--redis", slowProxy.Endpoint, "--key", "k", "--ttl", "250ms", "--", "true");

        result.ExitCode.ShouldBe(ExitStatus.Usage);
        result.Error.ShouldContain("--ttl 250ms is shorter than three round trips: one takes ");
        result.Error.ShouldContain("so the TTL must be at least");
        (await Redislock.RunAsync(redis.Server, "acquire", "--redis", slowProxy.Endpoint, "--key", "k", "--ttl", "250ms")).ExitCode.ShouldBe(ExitStatus.Usage);
    }

    [Fact]
    public async Task Conflicting_store_variables_are_rejected_unless_an_option_overrides_them()
    {
        var bothVariables = new Dictionary<string, string?> { ["REDISLOCK_REDIS"] = "127.0.0.1:1", ["REDISLOCK_SERVER"] = "http://127.0.0.1:1" };
        await using var conflicting = Redislock.StartWith(bothVariables, "list");
        (await conflicting.WaitForExitAsync()).Error.ShouldContain("REDISLOCK_REDIS and REDISLOCK_SERVER are both set");

        await using var overridden = Redislock.StartWith(bothVariables, "list", "--redis", redis.Server.ConnectionString);
        (await overridden.WaitForExitAsync()).ExitCode.ShouldBe(0);
    }
}

using System.CommandLine;
using RedisLocking.Cli.Commands;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

public sealed class SettingSpellingTests(SpellingServerFixture redis) : IClassFixture<SpellingServerFixture>
{
    // The remaining names in the table have no flag, and must be rejected as unknown options.
    private static readonly Dictionary<string, string> Flags = new(StringComparer.Ordinal)
    {
        ["ConnectionString"] = "--redis",
        ["KeyPrefix"] = "--prefix",
        ["OperationDeadline"] = "--timeout",
        ["Ttl"] = "--ttl",
    };

    public static TheoryData<string, string> Spellings => SettingSpelling.Rows;

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Cli_reads_the_intended_value_or_reports_the_option(string name, string value)
    {
        var spelling = SettingSpelling.Find(name, value);
        var flag = Flags.GetValueOrDefault(name, $"--{name}");
        var connection = new ConnectionOptions();
        var leaseOptions = new CommonLeaseOptions();
        var parsed = Parse([.. connection.Options, .. leaseOptions.Options], flag, spelling.GetValue(redis.Server));
        if (parsed.Errors.Count > 0)
        {
            Flags.ShouldNotContainKey(name);
            spelling.Verify(actual: null, [parsed.Errors[0].Message], name.Split(':')[0]);
            return;
        }

        try
        {
            await using var errorOutput = new StringWriter();
            await using var backend = connection.Open(parsed, new Report(json: false, TextWriter.Null, errorOutput), TimeProvider.System);
            var options = connection.CreateRedisOptions(parsed);
            options.Ttl = leaseOptions.Read(parsed).Ttl;
            var actual = typeof(RedisLockOptions).GetProperty(name)!.GetValue(options)!.ToString();
            if (spelling.Expected == SettingSpelling.Connected)
            {
                await using var locks = new RedisLockProvider(options);
                await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
                actual = SettingSpelling.Connected;
            }

            spelling.Verify(actual, errorOutput.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries), flag);
        }
        catch (CommandException error)
        {
            error.ExitCode.ShouldBe(ExitCodes.Usage);
            spelling.Verify(actual: null, [error.Message], flag);
        }
    }

    [Theory]
    [InlineData("RedisLocking__KeyPrefix", "shop", null, "shop")]
    [InlineData("REDISLOCKING__KEYPREFIX", "shop\r", null, "shop")]
    [InlineData("RedisLocking__KeyPrefix", "", null, "locks")]
    [InlineData("RedisLocking__KeyPrefix", "shop", "other", "other")]
    public async Task Application_prefix_is_used_unless_the_cli_has_an_explicit_prefix(string variable, string value, string? prefix, string expected)
    {
        var name = Guid.NewGuid().ToString();
        var environment = new Dictionary<string, string?>
        {
            ["CONNECTIONSTRINGS__REDIS"] = redis.Server.ConnectionString,
            [variable] = value,
            ["REDISLOCK_PREFIX"] = prefix,
        };
        await using var acquire = Redislock.StartWith(environment, "acquire", "--key", name, "--ttl", "10m");

        var result = await acquire.WaitForExitAsync();

        result.ExitCode.ShouldBe(0, result.Error);
        (await redis.Server.CliAsync("EXISTS", $"{expected}:{{{name}}}")).Number.ShouldBe(1);
    }

    [Theory]
    [InlineData("ConnectionStrings__Redis", true)]
    [InlineData("REDISLOCK_REDIS", false)]
    public async Task Unused_API_key_is_reported_unless_Redis_is_selected_explicitly(string redisVariable, bool isReported)
    {
        var environment = new Dictionary<string, string?> { [redisVariable] = redis.Server.ConnectionString, ["REDISLOCK_API_KEY"] = "rlk_secret" };
        await using var list = Redislock.StartWith(environment, "list");

        var result = await list.WaitForExitAsync();

        result.ExitCode.ShouldBe(0, result.Error);
        result.Error.Contains("no lock service is specified", StringComparison.Ordinal).ShouldBe(isReported);
        result.Error.ShouldNotContain("rlk_secret");
    }

    [Fact]
    public async Task Connection_string_that_is_passed_to_the_server_option_is_not_shown()
    {
        var result = await Redislock.RunAsync(redis.Server, "list", "--server", $"redis://:secret@{redis.Server.Endpoint}");

        result.ExitCode.ShouldBe(ExitCodes.Usage);
        result.Error.ShouldNotContain("secret");
    }

    // Parses in this process, because starting the tool for each row would take too long.
    private ParseResult Parse(Option[] options, string flag, string value)
    {
        var command = new System.CommandLine.Command("run");
        foreach (var option in options)
            command.Add(option);

        var arguments = new Dictionary<string, string>(StringComparer.Ordinal) { ["--redis"] = redis.Server.ConnectionString, ["--timeout"] = "20s" };
        arguments[flag] = value;
        return command.Parse([.. arguments.SelectMany(argument => (string[])[argument.Key, argument.Value])]);
    }
}

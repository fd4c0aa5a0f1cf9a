using System.Text.Json;
using System.Text.RegularExpressions;
using RedisLocking.Cli.Tests.Docs;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Doctor;

/// <summary>Tests the output and exit codes of <c>redislock doctor</c>.</summary>
public sealed partial class DoctorCommandTests
{
    [Fact]
    public async Task The_json_has_the_documented_shape_and_a_warning_ends_with_0()
    {
        await using var redis = await RedisServer.StartAsync();
        var section = Document.Section(RepositoryRoot.Read("docs/cli.md"), "doctor");
        var documented = JsonDocument.Parse(Document.Code(section, "json").Single()).RootElement;

        var ended = await Redislock.RunAsync(redis, "doctor", "--json");

        ended.ExitCode.ShouldBe(0, ended.Output + ended.Error);
        var printed = JsonDocument.Parse(ended.Output).RootElement;
        Fields(printed).ShouldBe(Fields(documented));
        Fields(printed.GetProperty("nodes")[0]).ShouldBe(Fields(documented.GetProperty("nodes")[0]));
        Fields(printed.GetProperty("checks")[0]).ShouldBe(Fields(documented.GetProperty("checks")[0]));
        printed.GetProperty("status").GetString().ShouldBe("warning");
        printed.GetProperty("checks").EnumerateArray().Select(check => check.GetProperty("id").GetString())
            .ShouldBe(
                DocumentedId().Matches(section[section.IndexOf("| check |", StringComparison.Ordinal)..section.IndexOf("```json", StringComparison.Ordinal)])
                    .Select(match => match.Value));
        await Examined.ShouldBeEmptyAsync(redis);
    }

    [Theory]
    [InlineData("volatile-lru", "failed\teviction\tThe policy is volatile-lru.")]
    [InlineData("noeviction", "warning\tpersistence\tThe append-only file is off.", "--strict")]
    public async Task A_failure_or_a_strict_warning_comes_first_and_ends_with_78(string policy, string first, params string[] options)
    {
        await using var redis = await RedisServer.StartAsync(new() { ExtraArguments = ["--maxmemory", "100mb", "--maxmemory-policy", policy] });

        var ended = await Redislock.RunAsync(redis, ["doctor", .. options]);

        ended.ExitCode.ShouldBe(78, ended.Error);
        ended.Output.ShouldStartWith(first);
        await Examined.ShouldBeEmptyAsync(redis);
    }

    [Fact]
    public async Task After_an_interruption_no_key_is_left()
    {
        // Without PUBLISH, the tool waits for a handoff message until it times out.
        await using var redis = await RestrictedRedis.StartAsync();
        await redis.AllowOnlyAsync(["allkeys", "allchannels", "allcommands", "-publish"]);
        await using var doctor = Redislock.Start(redis.Server, "doctor");
        await Eventually.BecomesTrueAsync(async () => (await redis.Server.CliAsync("KEYS", "*:token")).Items.Count > 0, "a lock was granted");

        doctor.Signal(Redislock.Int);

        (await doctor.EndAsync()).ShouldBe(new Redislock.Ended(130, "", "redislock: The examination was interrupted. No key of this run is left.\n"));
        await Examined.ShouldBeEmptyAsync(redis.Server);
    }

    private static IEnumerable<string> Fields(JsonElement element) => element.EnumerateObject().Select(field => field.Name);

    // Matches the check IDs in the first cell of a table row.
    [GeneratedRegex(@"(?<=^\| [^|\n]*`)[a-z-]+(?=`)", RegexOptions.Multiline)]
    private static partial Regex DocumentedId();
}

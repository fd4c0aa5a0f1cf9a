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
    public async Task Doctor_JSON_matches_the_documentation_and_a_warning_exits_with_0()
    {
        await using var redis = await RedisServer.StartAsync();
        var section = Document.GetSection(RepositoryRoot.Read("docs/cli.md"), "doctor");
        var documented = JsonElement.Parse(Document.GetCodeBlocks(section, "json").Single());

        var result = await Redislock.RunAsync(redis, "doctor", "--json");

        result.ExitCode.ShouldBe(0, result.Output + result.Error);
        var printed = JsonElement.Parse(result.Output);
        GetFieldNames(printed).ShouldBe(GetFieldNames(documented));
        GetFieldNames(printed.GetProperty("nodes")[0]).ShouldBe(GetFieldNames(documented.GetProperty("nodes")[0]));
        GetFieldNames(printed.GetProperty("checks")[0]).ShouldBe(GetFieldNames(documented.GetProperty("checks")[0]));
        printed.GetProperty("status").GetString().ShouldBe("warning");
        var checkTable = section[section.IndexOf("| Check |", StringComparison.Ordinal)..section.IndexOf("```json", StringComparison.Ordinal)];
        var documentedIds = DocumentedIdRegex().Matches(checkTable).Select(match => match.Value);
        printed.GetProperty("checks").EnumerateArray().Select(check => check.GetProperty("id").GetString()).ShouldBe(documentedIds);
        await DoctorRunner.ShouldBeEmptyAsync(redis);
    }

    [Theory]
    [InlineData("volatile-lru", "failed\teviction\tThe policy is volatile-lru.")]
    [InlineData("noeviction", "warning\tpersistence\tThe append-only file is off.", "--strict")]
    public async Task Failure_or_strict_warning_is_printed_first_and_exits_with_78(string policy, string first, params string[] options)
    {
        await using var redis = await RedisServer.StartAsync(new() { ExtraArguments = ["--maxmemory", "100mb", "--maxmemory-policy", policy] });

        var result = await Redislock.RunAsync(redis, ["doctor", .. options]);

        result.ExitCode.ShouldBe(ExitStatus.CheckFailed, result.Error);
        result.Output.ShouldStartWith(first);
        await DoctorRunner.ShouldBeEmptyAsync(redis);
    }

    [Fact]
    public async Task Interrupted_doctor_command_leaves_no_keys()
    {
        // Without PUBLISH, the tool waits for a handoff message until it times out.
        await using var redis = await RestrictedRedis.StartAsync();
        await redis.AllowOnlyAsync(["allkeys", "allchannels", "allcommands", "-publish"]);
        await using var doctor = Redislock.Start(redis.Server, "doctor");
        await Eventually.BecomesTrueAsync(async () => (await redis.Server.CliAsync("KEYS", "*:token")).Items.Count > 0, "a lock was acquired");

        doctor.Signal(Redislock.SigInt);

        (await doctor.WaitForExitAsync())
            .ShouldBe(new Redislock.Result(ExitStatus.Interrupted, "", "redislock: The examination was interrupted. No key of this run is left.\n"));
        await DoctorRunner.ShouldBeEmptyAsync(redis.Server);
    }

    private static IEnumerable<string> GetFieldNames(JsonElement element) => element.EnumerateObject().Select(field => field.Name);

    // Matches the check IDs in the first cell of a table row.
    [GeneratedRegex(@"(?<=^\| [^|\n]*`)[a-z-]+(?=`)", RegexOptions.Multiline)]
    private static partial Regex DocumentedIdRegex();
}

using System.CommandLine;
using RedisLocking.Cli.Commands;
using RedisLocking.TestSupport;
using YamlDotNet.RepresentationModel;

namespace RedisLocking.Cli.Tests.Docs;

/// <summary>Tests the crontab and CronJob examples in docs/cli.md.</summary>
public sealed class ScheduleTests
{
    private static readonly string Page = RepositoryRoot.Read("docs/cli.md");
    private static readonly RootCommand Root = RedislockCommand.Create(new CommandHost(TimeProvider.System));

    [Fact]
    public void Documented_crontab_line_has_a_valid_schedule_and_command()
    {
        string[] words = [.. System.CommandLine.Parsing.CommandLineParser.SplitCommandLine(Document.GetCodeBlocks(Page, "cron").ShouldHaveSingleItem().Trim())];

        words[..5].ShouldAllBe(time => time == "*" || time.All(char.IsDigit));
        words[6].ShouldStartWith("REDISLOCK_REDIS=");
        words[7].ShouldBe("/usr/local/bin/redislock");
        Example.ShouldParse(Root, words[8..], "the cron line");
        words[Array.IndexOf(words, "--cron") + 1].ShouldBe(string.Join(' ', words[..5]));

        // cron treats the first percent sign as the end of the command.
        words.ShouldAllBe(word => !word.Contains('%'));
    }

    [Fact]
    public void Documented_CronJob_has_a_valid_structure()
    {
        var job = LoadCronJob();
        GetString(job, "apiVersion").ShouldBe("batch/v1");
        GetString(job, "kind").ShouldBe("CronJob");
        GetKeys(job).ShouldBe(["apiVersion", "kind", "metadata", "spec"], ignoreOrder: true);
        GetString(GetMap(job, "metadata"), "name").ShouldMatch("^[a-z0-9]([-a-z0-9]{0,50}[a-z0-9])?$");

        var spec = GetMap(job, "spec");
        GetKeys(spec).ShouldBeSubsetOf(
            [
                "schedule", "timeZone", "concurrencyPolicy", "suspend", "startingDeadlineSeconds",
                "successfulJobsHistoryLimit", "failedJobsHistoryLimit", "jobTemplate",
            ]);
        GetString(spec, "schedule").Split(' ').Length.ShouldBe(5);

        var run = GetMap(spec, "jobTemplate", "spec");
        GetKeys(run).ShouldBeSubsetOf(
            ["activeDeadlineSeconds", "backoffLimit", "completions", "parallelism", "podFailurePolicy", "template", "ttlSecondsAfterFinished"]);
        int.Parse(GetString(run, "backoffLimit")).ShouldBeGreaterThanOrEqualTo(0);

        var pod = GetMap(run, "template", "spec");
        GetKeys(pod).ShouldBeSubsetOf(["containers", "restartPolicy", "serviceAccountName", "terminationGracePeriodSeconds"]);
        GetString(pod, "restartPolicy").ShouldBeOneOf("Never", "OnFailure");
        int.Parse(GetString(pod, "terminationGracePeriodSeconds"))
            .ShouldBeGreaterThan(20, "it must cover the default grace period and the time that redislock needs to exit");
    }

    [Fact]
    public void Documented_CronJob_has_a_valid_command_and_reads_Redis_from_a_Secret()
    {
        var containers = (YamlSequenceNode)GetMap(LoadCronJob(), "spec", "jobTemplate", "spec", "template", "spec").Children["containers"];
        var container = (YamlMappingNode)containers.Children.ShouldHaveSingleItem();
        GetKeys(container).ShouldBe(["name", "image", "command", "args", "env"], ignoreOrder: true);

        GetStrings(container, "command").ShouldBe(["redislock"]);
        Example.ShouldParse(Root, GetStrings(container, "args"), "the CronJob");
        GetStrings(container, "args").ShouldContain("--");
        GetStrings(container, "args").ShouldContain(GetString(GetMap(LoadCronJob(), "spec"), "schedule"));

        var variable = (YamlMappingNode)((YamlSequenceNode)container.Children["env"]).Children.ShouldHaveSingleItem();
        GetString(variable, "name").ShouldBe("REDISLOCK_REDIS");
        GetKeys(GetMap(variable, "valueFrom", "secretKeyRef")).ShouldBe(["name", "key"], ignoreOrder: true);
    }

    private static YamlMappingNode LoadCronJob()
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(Document.GetCodeBlocks(Page, "yaml").Single(block => block.Contains("kind: CronJob", StringComparison.Ordinal))));
        return (YamlMappingNode)yaml.Documents.ShouldHaveSingleItem().RootNode;
    }

    private static YamlMappingNode GetMap(YamlMappingNode node, params string[] path) =>
        path.Aggregate(node, (child, key) => (YamlMappingNode)child.Children[key]);

    private static IEnumerable<string> GetKeys(YamlMappingNode node) => node.Children.Keys.Select(key => ((YamlScalarNode)key).Value!);

    private static string GetString(YamlMappingNode node, string key) => ((YamlScalarNode)node.Children[key]).Value!;

    private static List<string> GetStrings(YamlMappingNode node, string key) =>
        [.. ((YamlSequenceNode)node.Children[key]).Children.Select(child => ((YamlScalarNode)child).Value!)];
}

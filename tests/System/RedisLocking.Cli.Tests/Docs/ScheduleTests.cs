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
        string[] words = [.. System.CommandLine.Parsing.CommandLineParser.SplitCommandLine(Document.Code(Page, "cron").ShouldHaveSingleItem().Trim())];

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
        var job = Load();
        Text(job, "apiVersion").ShouldBe("batch/v1");
        Text(job, "kind").ShouldBe("CronJob");
        Keys(job).ShouldBe(["apiVersion", "kind", "metadata", "spec"], ignoreOrder: true);
        Text(Map(job, "metadata"), "name").ShouldMatch("^[a-z0-9]([-a-z0-9]{0,50}[a-z0-9])?$");

        var spec = Map(job, "spec");
        Keys(spec).ShouldBeSubsetOf(
            [
                "schedule", "timeZone", "concurrencyPolicy", "suspend", "startingDeadlineSeconds",
                "successfulJobsHistoryLimit", "failedJobsHistoryLimit", "jobTemplate",
            ]);
        Text(spec, "schedule").Split(' ').Length.ShouldBe(5);

        var run = Map(spec, "jobTemplate", "spec");
        Keys(run).ShouldBeSubsetOf(
            ["activeDeadlineSeconds", "backoffLimit", "completions", "parallelism", "podFailurePolicy", "template", "ttlSecondsAfterFinished"]);
        int.Parse(Text(run, "backoffLimit")).ShouldBeGreaterThanOrEqualTo(0);

        var pod = Map(run, "template", "spec");
        Keys(pod).ShouldBeSubsetOf(["containers", "restartPolicy", "serviceAccountName", "terminationGracePeriodSeconds"]);
        Text(pod, "restartPolicy").ShouldBeOneOf("Never", "OnFailure");
        int.Parse(Text(pod, "terminationGracePeriodSeconds"))
            .ShouldBeGreaterThan(20, "it must cover the default grace period and the time that redislock needs to exit");
    }

    [Fact]
    public void Documented_CronJob_has_a_valid_command_and_reads_Redis_from_a_Secret()
    {
        var containers = (YamlSequenceNode)Map(Load(), "spec", "jobTemplate", "spec", "template", "spec").Children["containers"];
        var container = (YamlMappingNode)containers.Children.ShouldHaveSingleItem();
        Keys(container).ShouldBe(["name", "image", "command", "args", "env"], ignoreOrder: true);

        Texts(container, "command").ShouldBe(["redislock"]);
        Example.ShouldParse(Root, Texts(container, "args"), "the CronJob");
        Texts(container, "args").ShouldContain("--");
        Texts(container, "args").ShouldContain(Text(Map(Load(), "spec"), "schedule"));

        var variable = (YamlMappingNode)((YamlSequenceNode)container.Children["env"]).Children.ShouldHaveSingleItem();
        Text(variable, "name").ShouldBe("REDISLOCK_REDIS");
        Keys(Map(variable, "valueFrom", "secretKeyRef")).ShouldBe(["name", "key"], ignoreOrder: true);
    }

    private static YamlMappingNode Load()
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(Document.Code(Page, "yaml").Single(block => block.Contains("kind: CronJob", StringComparison.Ordinal))));
        return (YamlMappingNode)yaml.Documents.ShouldHaveSingleItem().RootNode;
    }

    private static YamlMappingNode Map(YamlMappingNode node, params string[] path) =>
        path.Aggregate(node, (child, key) => (YamlMappingNode)child.Children[key]);

    private static IEnumerable<string> Keys(YamlMappingNode node) => node.Children.Keys.Select(key => ((YamlScalarNode)key).Value!);

    private static string Text(YamlMappingNode node, string key) => ((YamlScalarNode)node.Children[key]).Value!;

    private static List<string> Texts(YamlMappingNode node, string key) =>
        [.. ((YamlSequenceNode)node.Children[key]).Children.Select(child => ((YamlScalarNode)child).Value!)];
}

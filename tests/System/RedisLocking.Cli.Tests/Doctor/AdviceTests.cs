using System.Text.RegularExpressions;
using RedisLocking.Cli.Doctor;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Doctor;

/// <summary>Tests that running the commands that <c>doctor</c> recommends, exactly as printed, grants all required permissions.</summary>
[Extended]
public sealed partial class AdviceTests
{
    private const string Login = ",user=app,password=secret";

    // This timeout is shorter than the client's default connect timeout.
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(2);

    [Theory]
    [InlineData("+@connection")]
    [InlineData("+@connection allkeys +@read +@write")]
    [InlineData("+@connection allchannels")]
    [InlineData("+@connection allkeys allchannels")]
    [InlineData("+@connection %R~* +@read +subscribe")]
    [InlineData("+@all")]
    public async Task Following_the_advice_once_grants_all_permissions(string rules)
    {
        await using var redis = await RedisServer.StartAsync();
        await CreateUserAsync([redis], rules);

        var diagnosis = await DoctorRunner.RunAsync(redis.Endpoint + Login, DoctorRunner.ShortTimeout);
        await ApplyAdviceAsync(diagnosis.GetCheck("rights").Advice!, [redis]);

        (await DoctorRunner.RunAsync(redis.Endpoint + Login)).ShouldHaveOnly(("persistence", Status.Warning));
    }

    [Theory]
    [InlineData("")]
    [InlineData("+echo")]
    public async Task User_that_cannot_connect_gets_the_ACL_rule_despite_a_short_timeout(string rules)
    {
        await using var redis = await RedisServer.StartAsync();
        await CreateUserAsync([redis], rules);

        var message = await DoctorRunner.ShouldBeUnavailableAsync(redis.Endpoint + Login, DefaultTimeout);

        message.ShouldNotContain("IOCP"); // Part of the Redis client's generic timeout message.
        await ApplyAdviceAsync(message, [redis]);
        (await DoctorRunner.RunAsync(redis.Endpoint + Login)).GetCheck("rights").Summary.ShouldStartWith("The Redis user lacks +eval");
    }

    [Fact]
    public async Task Advice_lists_the_missing_rules_for_each_cluster_primary()
    {
        await using var redis = await RedisCluster.StartAsync();
        foreach (var rules in (string[])["+@connection", "allkeys allchannels +@all -cluster"])
        {
            await CreateUserAsync(redis.Nodes, rules);
            await ApplyAdviceAsync(await DoctorRunner.ShouldBeUnavailableAsync(redis.Nodes[0].Endpoint + Login), redis.Nodes);
        }

        await redis.Nodes[0].CliAsync("ACL", "SETUSER", "app", "-xdel");
        await redis.Nodes[1].CliAsync("ACL", "SETUSER", "app", "-lpop");

        var advice = (await DoctorRunner.RunAsync(redis.Nodes[0].Endpoint + Login)).GetCheck("rights").Advice!;

        advice.ShouldContain($"on {redis.Nodes[0].Endpoint}: ACL SETUSER app +xdel");
        advice.ShouldContain($"on {redis.Nodes[1].Endpoint}: ACL SETUSER app +lpop");
        advice.ShouldContain("change the replicas too");
    }

    [Fact]
    public async Task Advice_lists_separate_rules_for_servers_and_Sentinels()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        foreach (var (onServers, onSentinels) in ((string, string)[])[("+@all", "+@connection"), ("+@all", ""), ("+@connection", "+@all"), ("", "+@all")])
        {
            await CreateUserAsync(redis.Servers, onServers);
            await CreateUserAsync(redis.Sentinels, onSentinels);

            var advice = (await DoctorRunner.ShouldBeUnavailableAsync(redis.SentinelConnectionString + Login, DefaultTimeout)).Split("on each Sentinel");

            await ApplyAdviceAsync(advice[0], redis.Servers);
            await ApplyAdviceAsync(advice[1], redis.Sentinels);
            var diagnosis = await DoctorRunner.RunAsync(redis.SentinelConnectionString + Login);
            diagnosis.GetCheck("servers").Status.ShouldBe(Status.Ok);
            diagnosis.GetCheck("sentinels").Summary.ShouldStartWith("A failover starts after");
        }

        await redis.Sentinels[0].CliAsync("ACL", "SETUSER", "app", "-sentinel");
        (await DoctorRunner.RunAsync(redis.SentinelConnectionString + Login)).GetCheck("sentinels").Advice!
            .ShouldContain($"ACL SETUSER app {SentinelCheck.Rules}");
    }

    [Fact]
    public void Advised_Sentinel_rules_match_the_documentation() =>
        RepositoryRoot.Read("docs/operations/redis.md").ShouldContain($"`{SentinelCheck.Rules}`");

    private static async Task CreateUserAsync(IEnumerable<RedisServer> servers, string rules)
    {
        string[] command = ["ACL", "SETUSER", "app", "reset", "on", ">secret", "resetchannels", .. rules.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        foreach (var server in servers)
            (await server.CliAsync(command)).Text.ShouldBe("OK");
    }

    private static async Task ApplyAdviceAsync(string advice, IEnumerable<RedisServer> servers)
    {
        var commands = AclCommandRegex().Matches(advice);
        commands.Count.ShouldBePositive(advice);
        foreach (var server in servers)
        {
            var existingRules = await GetWildcardRulesAsync(server);
            foreach (var command in commands.Where(match => !existingRules.Contains(match.Groups["unless"].Value)))
                (await server.CliAsync(command.Groups["words"].Value.Split(' '))).Text.ShouldBe("OK", advice);
        }
    }

    /// <summary>Returns which of the rules <c>allkeys</c> and <c>allchannels</c> the user has. ACL LIST shows them as patterns.</summary>
    private static async Task<List<string>> GetWildcardRulesAsync(RedisServer server)
    {
        var users = (await server.CliAsync("ACL", "LIST")).Texts;
        var listedRules = users.Single(line => line!.StartsWith("user app ", StringComparison.Ordinal))!.Split(' ');
        var rules = new List<string>();
        if (listedRules.Contains("~*"))
            rules.Add("allkeys");
        if (listedRules.Contains("&*"))
            rules.Add("allchannels");
        return rules;
    }

    // Matches "ACL SETUSER app +eval", or a conditional command such as "unless the user has allkeys, also: ACL SETUSER app ~locks:*".
    [GeneratedRegex("(unless the user has (?<unless>[a-z]+), also: )?(?<words>ACL SETUSER [^;]+)", RegexOptions.ExplicitCapture)]
    private static partial Regex AclCommandRegex();
}

using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>
/// Sends every command that a feature needs, and reports all that the ACL denies. The feature tests alone would reveal one missing command at a time, and
/// would miss the commands that a script calls only rarely.
/// </summary>
/// <remarks>The commands use the keys and channels of the sandbox, which provides temporary key prefixes for one run of <c>redislock doctor</c>.</remarks>
internal sealed class PermissionCheck(DoctorClient client, Sandbox sandbox, Topology topology)
{
    private const string ReplicaAdvice = "Each server has its own users, so change the replicas too.";
    private const string ChannelSuffix = "rights";

    public async Task<Verdict> CheckAsync(CancellationToken cancellationToken)
    {
        // If authentication fails, the client continues as the user 'default' if that user has no password.
        if (client.User != "default")
        {
            var actualUser = await client.TryExecuteAsync("ACL", "WHOAMI");
            if ((string?)actualUser == "default")
            {
                return Verdict.Failed(
                    $"Authentication as '{client.User}' failed, and all commands ran as 'default', which has no password.",
                    "Correct the user or the password.");
            }
        }

        var primaries = new List<(string Address, MissingRules Rules)>();
        foreach (var primary in topology.Primaries)
        {
            var missingRules = await FindMissingAsync(primary, cancellationToken);
            primaries.Add((primary.Address, missingRules));
        }

        var verdict = Verdict.Combine(primaries.Select(primary => (primary.Address, ToVerdict(primary.Rules))));
        return verdict.Status == Status.Ok ? verdict : verdict with { Advice = GetAdvice(primaries) };
    }

    private static Verdict ToVerdict(MissingRules rules)
    {
        if (rules.IsEmpty)
            return Verdict.Ok("The user has access to all required commands, keys and channels.");

        return new Verdict(rules.AreEssential ? Status.Failed : Status.Warning, $"The Redis user lacks {rules.Summary}.");
    }

    private string GetAdvice(List<(string Address, MissingRules Rules)> primaries)
    {
        var groups = primaries
            .Where(primary => !primary.Rules.IsEmpty)
            .GroupBy(primary => primary.Rules.GetAclCommands(client.User), primary => primary.Address, StringComparer.Ordinal)
            .ToList();
        var commands = primaries.Count == 1
            ? $": {groups[0].Key}"
            : $", {string.Join("; ", groups.Select(group => $"on {string.Join(", ", group)}: {group.Key}"))}";
        var hasReplicas = topology.Nodes.Any(node => !node.IsPrimary || node.ReplicaCount > 0);
        var replicaNote = hasReplicas ? $"{ReplicaAdvice} " : "";
        return $"Add the rules for the features that you use. {replicaNote}For all{commands}";
    }

    private async Task<MissingRules> FindMissingAsync(Node primary, CancellationToken cancellationToken)
    {
        var tried = new List<TriedCommand>();
        foreach (var permissions in Permissions.All.Where(feature => !feature.NeedsReplicas || primary.ReplicaCount is not 0))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var pending = permissions.TestCommands.Select(words => TestCommandAsync(primary, permissions, words)).ToList();
            var results = await Task.WhenAll(pending);
            tried.AddRange(results);
        }

        return new MissingRules(tried);
    }

    private async Task<TriedCommand> TestCommandAsync(Node primary, Permissions permissions, string[] words)
    {
        var command = words[0];
        var area = permissions.IsForStore ? sandbox.StoreArea : sandbox.LockArea;
        var channel = RedisChannel.Literal($"{area.Prefix}:{ChannelSuffix}");
        object[] arguments = [.. words.Skip(1).Select(ReplacePlaceholder)];
        var rejection = await client.FindRejectionAsync(SendAsync);
        var pattern = GetPatternRule(words, area);
        var missingRule = GetMissingRule(rejection, command, pattern ?? area.KeyRule);
        return new TriedCommand(permissions, command, pattern, missingRule);

        object ReplacePlaceholder(string word) => word switch
        {
            "KEY" => (object)sandbox.RegisterScratchKey(area, primary),
            "CHANNEL" => channel.ToString(),
            "PATTERN" => area.Pattern,
            _ => word,
        };

        Task SendAsync(IConnectionMultiplexer multiplexer)
        {
            if (command == "subscribe")
                return multiplexer.GetSubscriber().SubscribeAsync(channel, static (_, _) => { });
            if (command == "unsubscribe")
                return multiplexer.GetSubscriber().UnsubscribeAsync(channel);

            // In Redis Cluster, the client routes a command by its key. A command without a key must be sent to the node explicitly.
            if (primary.Slot is not null && !words.Contains("KEY", StringComparer.Ordinal))
                return multiplexer.GetServer(primary.EndPoint).ExecuteAsync(command, arguments);

            return multiplexer.GetDatabase().ExecuteAsync(command, arguments, ScriptRunner.OnPrimary);
        }
    }

    private static string? GetPatternRule(string[] words, KeyArea area)
    {
        if (words.Contains("CHANNEL", StringComparer.Ordinal))
            return area.ChannelRule;
        return words.Contains("KEY", StringComparer.Ordinal) ? area.KeyRule : null;
    }

    private static string? GetMissingRule(string? error, string command, string patternRule)
    {
        // Redis checks the ACL first, so a command that fails with any other error is allowed.
        if (error is null || !error.StartsWith("NOPERM", StringComparison.Ordinal))
            return null;

        // The error for a denied command reads "... has no permissions to run the 'get' command". The errors for a denied key or channel lack "to run".
        return error.Contains(" to run ", StringComparison.Ordinal) ? $"+{command}" : patternRule;
    }
}

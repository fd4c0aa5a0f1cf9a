using System.Text.RegularExpressions;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies that the permissions in docs/operations/redis.md match the commands in the scripts. Other tests run each feature with them.</summary>
[Tier.Unit]
public sealed partial class PermissionTableTests
{
    // The features in these folders also run SCAN outside their scripts.
    private static readonly string[] FoldersThatScan = ["src/RedisLocking/Administration", "src/RedisLocking.Optimistic/Listing"];

    // The commands that the client sends directly.
    private static readonly string[] ClientCommands = ["eval", "evalsha", "subscribe", "unsubscribe"];

    // Scripts call this command only if TIME is rejected. It's documented in the table for other servers.
    private static readonly string[] TimeFallbackCommands = ["pexpireat"];

    [Fact]
    public void First_permission_row_lists_the_mutex_commands()
    {
        var documented = GetDocumentedCommands(DocumentedPermissions.Mutexes).Except(ClientCommands).Concat(TimeFallbackCommands);
        var used = GetUsedCommands(
            "src/RedisLocking/Scripting",
            "src/RedisLocking/Mutexes",
            "src/RedisLocking/Waiting",
            "src/RedisLocking/Sessions",
            "src/RedisLocking/Quorum");

        documented.Order(StringComparer.Ordinal).ShouldBe(used.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("reader-writer locks", "src/RedisLocking/Permits", "src/RedisLocking/MultiLocks")]
    [InlineData("administration", "src/RedisLocking/Administration")]
    [InlineData("elections", "src/RedisLocking/Elections")]
    [InlineData("idempotent endpoints", "src/RedisLocking/Idempotency")]
    [InlineData("versioned values", "src/RedisLocking.Optimistic/Calls", "src/RedisLocking.Optimistic/Sequences", "src/RedisLocking.Optimistic/Transactions")]
    [InlineData("lifetimes of versioned values", "src/RedisLocking.Optimistic/Lifetimes")]
    [InlineData("history of versioned values", "src/RedisLocking.Optimistic/History")]
    [InlineData("listing versioned values", "src/RedisLocking.Optimistic/Listing")]
    public void Each_other_permission_row_lists_the_additional_commands_of_its_feature(string feature, params string[] folders)
    {
        var documented = GetDocumentedCommands(feature);
        var additional = GetUsedCommands(folders).Except(GetDocumentedCommands(DocumentedPermissions.Mutexes));

        documented.Order(StringComparer.Ordinal).ShouldBe(additional.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Documented_ACL_command_covers_all_lock_types()
    {
        string[] features = [DocumentedPermissions.Mutexes, "reader-writer locks", "administration", "elections"];
        var rules = features.SelectMany(DocumentedPermissions.GetRowRules).Distinct();

        DocumentedPermissions.SetUserRules.Order(StringComparer.Ordinal).ShouldBe(rules.Order(StringComparer.Ordinal));
    }

    private static HashSet<string> GetUsedCommands(params string[] folders)
    {
        var commands = folders.SelectMany(folder => RepositoryFiles.Find(folder, "*.lua"))
            .SelectMany(path => RedisCall().Matches(RepositoryFiles.Read(path)))
            .Select(call => call.Groups["name"].Value.ToLowerInvariant())
            .ToHashSet();
        if (folders.Intersect(FoldersThatScan).Any())
            commands.Add("scan");

        return commands;
    }

    // An ACL rule such as "+get" allows a command. A rule such as "+@connection" allows a category, and is skipped.
    private static IEnumerable<string> GetDocumentedCommands(string feature) =>
        DocumentedPermissions.GetRowRules(feature)
            .Where(rule => rule.StartsWith('+') && rule[1] != '@')
            .Select(rule => rule[1..]);

    [GeneratedRegex(@"\bp?call\('(?<name>[A-Za-z]+)'", RegexOptions.ExplicitCapture)]
    private static partial Regex RedisCall();
}

using System.Text.RegularExpressions;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies that the permissions in docs/operations/redis.md match the commands in the scripts. Other tests run each feature with them.</summary>
[Tier.Unit]
public sealed partial class PermissionTableTests
{
    // The features in these folders also run SCAN outside their scripts.
    private static readonly string[] Scanning = ["src/RedisLocking/Administration", "src/RedisLocking.Optimistic/Listing"];

    // The commands that the client sends directly.
    private static readonly string[] Sent = ["eval", "evalsha", "subscribe", "unsubscribe"];

    // Scripts call this command only if TIME is rejected. It's documented in the table for other servers.
    private static readonly string[] TimeFallback = ["pexpireat"];

    [Fact]
    public void First_permission_row_lists_the_mutex_commands() =>
        Granted(DocumentedPermissions.Row(DocumentedPermissions.Mutexes)).Except(Sent).Concat(TimeFallback).Order(StringComparer.Ordinal)
            .ShouldBe(
                GetCommands(
                    "src/RedisLocking/Scripting",
                    "src/RedisLocking/Mutexes",
                    "src/RedisLocking/Waiting",
                    "src/RedisLocking/Sessions",
                    "src/RedisLocking/Quorum").Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("reader-writer locks", "src/RedisLocking/Permits", "src/RedisLocking/MultiLocks")]
    [InlineData("administration", "src/RedisLocking/Administration")]
    [InlineData("elections", "src/RedisLocking/Elections")]
    [InlineData("idempotent endpoints", "src/RedisLocking/Idempotency")]
    [InlineData("versioned values", "src/RedisLocking.Optimistic/Calls", "src/RedisLocking.Optimistic/Sequences", "src/RedisLocking.Optimistic/Transactions")]
    [InlineData("lifetimes of versioned values", "src/RedisLocking.Optimistic/Lifetimes")]
    [InlineData("history of versioned values", "src/RedisLocking.Optimistic/History")]
    [InlineData("listing versioned values", "src/RedisLocking.Optimistic/Listing")]
    public void Each_other_permission_row_lists_the_additional_commands_of_its_feature(string feature, params string[] folders) =>
        Granted(DocumentedPermissions.Row(feature)).Order(StringComparer.Ordinal)
            .ShouldBe(GetCommands(folders).Except(Granted(DocumentedPermissions.Row(DocumentedPermissions.Mutexes))).Order(StringComparer.Ordinal));

    [Fact]
    public void Documented_ACL_command_covers_all_lock_types() =>
        DocumentedPermissions.Line.Order(StringComparer.Ordinal)
            .ShouldBe(
                new[] { DocumentedPermissions.Mutexes, "reader-writer locks", "administration", "elections" }.SelectMany(DocumentedPermissions.Row)
                    .Distinct().Order(StringComparer.Ordinal));

    private static IEnumerable<string> GetCommands(params string[] folders) =>
        folders.SelectMany(folder => RepositoryFiles.Find(folder, "*.lua"))
            .SelectMany(path => Called().Matches(RepositoryFiles.Read(path)))
            .Select(call => call.Groups["name"].Value.ToLowerInvariant()).Concat(folders.Intersect(Scanning).Select(_ => "scan")).Distinct();

    private static IEnumerable<string> Granted(IEnumerable<string> rules) =>
        rules.Where(rule => rule.StartsWith('+') && rule[1] != '@').Select(rule => rule[1..]);

    [GeneratedRegex(@"\bp?call\('(?<name>[A-Za-z]+)'", RegexOptions.ExplicitCapture)]
    private static partial Regex Called();
}

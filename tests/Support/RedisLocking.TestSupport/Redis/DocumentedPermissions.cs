using System.Text.RegularExpressions;

namespace RedisLocking.TestSupport;

/// <summary>What docs/redis.md says that a Redis user must be allowed.</summary>
public static partial class DocumentedPermissions
{
    /// <summary>The first row of the table, which all the others add to.</summary>
    public const string Mutexes = "mutexes";

    private static readonly string Page = RepositoryRoot.Read("docs/redis.md");

    /// <summary>The line that can be pasted, for locks of every kind.</summary>
    public static IReadOnlyList<string> Line { get; } = PastedLine().Match(Page).Groups["rules"].Value.Split(' ');

    /// <summary>The rules in the row whose first cell begins with the feature.</summary>
    public static IReadOnlyList<string> Row(string feature)
    {
        var rows = Rows().Matches(Page[Page.IndexOf("| feature | permissions |", StringComparison.Ordinal)..])
            .Where(row => row.Groups["feature"].Value.TrimStart('[', '`').StartsWith(feature, StringComparison.Ordinal)).ToArray();
        return rows is [var row]
            ? row.Groups["rules"].Value.Split(' ')
            : throw new InvalidOperationException($"The table of permissions in docs/redis.md has {rows.Length} rows for '{feature}'.");
    }

    /// <summary>All that a user of this feature needs.</summary>
    public static IReadOnlyList<string> For(string feature) => feature == Mutexes ? Row(Mutexes) : [.. Row(Mutexes), .. Row(feature)];

    [GeneratedRegex("ACL SETUSER locks on >password (?<rules>.+)", RegexOptions.ExplicitCapture)]
    private static partial Regex PastedLine();

    [GeneratedRegex(@"^\| (?<feature>[^|]+) \| [^`|]*`(?<rules>[^`]+)`", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Rows();
}

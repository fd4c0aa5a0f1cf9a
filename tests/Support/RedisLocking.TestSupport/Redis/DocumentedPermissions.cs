using System.Text.RegularExpressions;

namespace RedisLocking.TestSupport;

/// <summary>Reads the required Redis ACL permissions from docs/operations/redis.md.</summary>
public static partial class DocumentedPermissions
{
    /// <summary>The first table row, which contains the permissions that every feature requires.</summary>
    public const string Mutexes = "mutexes";

    private static readonly string Page = RepositoryRoot.Read("docs/operations/redis.md");

    /// <summary>Gets the rules of the documented <c>ACL SETUSER</c> command, which covers all lock types.</summary>
    public static IReadOnlyList<string> SetUserRules { get; } = SetUserCommand().Match(Page).Groups["rules"].Value.Split(' ');

    /// <summary>Returns the rules in the row whose first cell starts with the feature name, ignoring case.</summary>
    public static IReadOnlyList<string> GetRowRules(string feature)
    {
        var table = Page[Page.IndexOf("| Feature | Permissions |", StringComparison.Ordinal)..];
        var rows = Rows().Matches(table)
            .Where(row => row.Groups["feature"].Value.TrimStart('`').StartsWith(feature, StringComparison.OrdinalIgnoreCase))
            .ToArray();
        return rows is [var row]
            ? row.Groups["rules"].Value.Split(' ')
            : throw new InvalidOperationException($"The table of permissions in docs/operations/redis.md has {rows.Length} rows for '{feature}'.");
    }

    /// <summary>Returns all rules that the feature requires.</summary>
    public static IReadOnlyList<string> GetRequiredRules(string feature) =>
        feature == Mutexes ? GetRowRules(Mutexes) : [.. GetRowRules(Mutexes), .. GetRowRules(feature)];

    [GeneratedRegex("ACL SETUSER locks on >password (?<rules>.+)", RegexOptions.ExplicitCapture)]
    private static partial Regex SetUserCommand();

    [GeneratedRegex(@"^\| (?<feature>[^|]+) \| [^`|]*`(?<rules>[^`]+)`", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Rows();
}

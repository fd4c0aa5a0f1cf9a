namespace RedisLocking.Cli.Doctor;

/// <summary>Represents the result of testing one command on a primary.</summary>
/// <param name="Feature">The feature that needs the command.</param>
/// <param name="Command">The name of the command.</param>
/// <param name="PatternRule">The ACL rule for the command's key or channel, or null if it has neither.</param>
/// <param name="MissingRule">
/// The ACL rule that Redis reported as missing, either the command's rule or <paramref name="PatternRule"/>. Null if the command is allowed.
/// </param>
internal sealed record TriedCommand(Permissions Feature, string Command, string? PatternRule, string? MissingRule);

/// <summary>
/// Represents the ACL rules that the user lacks on one primary. Redis reports only the first missing rule of a command, so one rule can hide another.
/// </summary>
internal sealed class MissingRules(IReadOnlyList<TriedCommand> tried)
{
    // Only the success of these commands proves that the user has full access to a key or channel pattern. The other commands also succeed with
    // read-only or write-only access to a key.
    private static readonly string[] FullAccessCommands = ["eval", "evalsha", "zpopmin", "lpop", "subscribe", "publish"];

    private readonly List<TriedCommand> _rejected =
        [.. tried.Where(result => result.MissingRule is not null).DistinctBy(result => result.MissingRule, StringComparer.Ordinal)];

    public bool IsEmpty => _rejected.Count == 0;

    /// <summary>Gets a value indicating whether any of the missing rules is required by every lock.</summary>
    public bool AreEssential => _rejected.Exists(result => result.Feature.IsEssential);

    /// <summary>Gets the rules that Redis reported as missing, grouped by purpose.</summary>
    public string Summary
    {
        get
        {
            var rulesByPurpose = _rejected
                .GroupBy(result => result.Feature, result => result.MissingRule)
                .Select(group => $"{string.Join(' ', group)} for {group.Key.Purpose}");
            return string.Join("; ", rulesByPurpose);
        }
    }

    /// <summary>Returns the ACL commands that add all missing rules, including the rules that another error has hidden.</summary>
    public string GetAclCommands(string user)
    {
        var rules = _rejected.ConvertAll(result => result.MissingRule!);

        // The client doesn't send UNSUBSCRIBE if SUBSCRIBE was rejected, so it couldn't be tested.
        var isSubscribeRejected = tried.Any(result => result is { Command: "subscribe", MissingRule: not null });
        if (isSubscribeRejected && !rules.Contains("+unsubscribe", StringComparer.Ordinal))
            rules.Add("+unsubscribe");

        // If the user already has allkeys or allchannels, Redis rejects an entire ACL SETUSER command that adds a key or channel pattern. Patterns that
        // Redis didn't report as missing are therefore added by separate commands.
        var patternCommands = GetUnverifiedPatterns(rules)
            .GroupBy(pattern => pattern.StartsWith('~') ? "allkeys" : "allchannels", StringComparer.Ordinal)
            .Select(group => $"unless the user has {group.Key}, also: {FormatSetUser(group)}");
        return string.Join("; ", patternCommands.Prepend(FormatSetUser(rules)));

        string FormatSetUser(IEnumerable<string> aclRules) => $"ACL SETUSER {user} {string.Join(' ', aclRules)}";
    }

    /// <summary>Returns the key and channel patterns of rejected commands that are neither known to be allowed nor known to be missing.</summary>
    private IEnumerable<string> GetUnverifiedPatterns(IEnumerable<string> missingRules)
    {
        var allowedPatterns = tried
            .Where(result => result.MissingRule is null && FullAccessCommands.Contains(result.Command, StringComparer.Ordinal))
            .Select(result => result.PatternRule);
        return tried
            .Where(result => result.MissingRule is not null)
            .Select(result => result.PatternRule)
            .Except(allowedPatterns.Concat(missingRules), StringComparer.Ordinal)
            .OfType<string>();
    }
}

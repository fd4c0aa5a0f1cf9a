namespace RedisLocking.Cli.Doctor;

/// <summary>Represents the result of testing one command on a primary.</summary>
/// <param name="Of">The feature that needs the command.</param>
/// <param name="Command">The name of the command.</param>
/// <param name="Pattern">The ACL rule for the command's key or channel, or null if it has neither.</param>
/// <param name="Missing">
/// The ACL rule that Redis reported as missing, either the command's rule or <paramref name="Pattern"/>. Null if the command is allowed.
/// </param>
internal sealed record TriedCommand(Permissions Of, string Command, string? Pattern, string? Missing);

/// <summary>
/// Represents the ACL rules that the user lacks on one primary. Redis reports only the first missing rule of a command, so one rule can hide another.
/// </summary>
internal sealed class MissingRules(IReadOnlyList<TriedCommand> tried)
{
    // Only these commands prove that a pattern is fully allowed. The others succeed with only read or only write access to a key.
    private static readonly string[] NeedWholePattern = ["eval", "evalsha", "zpopmin", "lpop", "subscribe", "publish"];

    private readonly List<TriedCommand> _refused = [.. tried.Where(one => one.Missing is not null).DistinctBy(one => one.Missing, StringComparer.Ordinal)];

    public bool IsEmpty => _refused.Count == 0;

    public bool AreEssential => _refused.Exists(one => one.Of.IsEssential);

    /// <summary>Gets the rules that Redis reported as missing, grouped by purpose.</summary>
    public string Summary =>
        string.Join(
            "; ", _refused.GroupBy(one => one.Of, one => one.Missing).Select(same => $"{string.Join(' ', same)} for {same.Key.Purpose}"));

    /// <summary>Returns the ACL commands that add all missing rules, including the rules that another error has hidden.</summary>
    public string Commands(string user)
    {
        var rules = _refused.ConvertAll(one => one.Missing!);

        // The client doesn't send UNSUBSCRIBE if SUBSCRIBE was rejected, so it couldn't be tested.
        if (tried.Any(one => one is { Command: "subscribe", Missing: not null }) && !rules.Contains("+unsubscribe", StringComparer.Ordinal))
            rules.Add("+unsubscribe");

        // Redis rejects an entire ACL SETUSER that adds a pattern to allkeys or allchannels, so these patterns get separate commands.
        var allowed = tried.Where(one => one.Missing is null && NeedWholePattern.Contains(one.Command, StringComparer.Ordinal))
            .Select(one => one.Pattern);
        var hidden = tried.Where(one => one.Missing is not null).Select(one => one.Pattern).Except(allowed.Concat(rules), StringComparer.Ordinal)
            .OfType<string>().GroupBy(pattern => pattern.StartsWith('~') ? "allkeys" : "allchannels", StringComparer.Ordinal);
        return string.Join("; ", hidden.Select(same => $"unless the user has {same.Key}, also: {SetUser(same)}").Prepend(SetUser(rules)));

        string SetUser(IEnumerable<string> some) => $"ACL SETUSER {user} {string.Join(' ', some)}";
    }
}

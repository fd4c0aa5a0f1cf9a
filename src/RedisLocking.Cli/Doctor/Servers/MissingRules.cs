namespace RedisLocking.Cli.Doctor;

/// <summary>The answer of a primary to one command.</summary>
/// <param name="Of">What needs the command.</param>
/// <param name="Command">Its name.</param>
/// <param name="Pattern">The ACL rule for its key or its channel. Null if it has neither.</param>
/// <param name="Missing">The ACL rule that Redis has asked for: that of the command, or <paramref name="Pattern"/>. Null if the command is allowed.</param>
internal sealed record TriedCommand(Permissions Of, string Command, string? Pattern, string? Missing);

/// <summary>The ACL rules that the user lacks on one primary. Redis names only the first obstacle of a command, so one rule can hide another.</summary>
internal sealed class MissingRules(IReadOnlyList<TriedCommand> tried)
{
    // Only these show that a pattern is allowed. Others pass with the right to read a key, or with the right to write it.
    private static readonly string[] NeedWholePattern = ["eval", "evalsha", "zpopmin", "lpop", "subscribe", "publish"];

    private readonly List<TriedCommand> _refused = [.. tried.Where(one => one.Missing is not null).DistinctBy(one => one.Missing, StringComparer.Ordinal)];

    public bool IsEmpty => _refused.Count == 0;

    public bool AreEssential => _refused.Exists(one => one.Of.IsEssential);

    /// <summary>The rules that Redis has asked for, by their purpose.</summary>
    public string Summary =>
        string.Join("; ", _refused.GroupBy(one => one.Of, one => one.Missing).Select(same => $"{string.Join(' ', same)} for {same.Key.Purpose}"));

    /// <summary>The commands that allow everything, also what a refusal has hidden.</summary>
    public string Commands(string user)
    {
        var rules = _refused.ConvertAll(one => one.Missing!);

        // The client sends no UNSUBSCRIBE after a refused SUBSCRIBE.
        if (tried.Any(one => one is { Command: "subscribe", Missing: not null }) && !rules.Contains("+unsubscribe", StringComparer.Ordinal))
            rules.Add("+unsubscribe");

        // Redis refuses a whole ACL SETUSER that adds a pattern to allkeys or to allchannels. So these get commands of their own.
        var allowed = tried.Where(one => one.Missing is null && NeedWholePattern.Contains(one.Command, StringComparer.Ordinal)).Select(one => one.Pattern);
        var hidden = tried.Where(one => one.Missing is not null).Select(one => one.Pattern).Except(allowed.Concat(rules), StringComparer.Ordinal)
            .OfType<string>().GroupBy(pattern => pattern.StartsWith('~') ? "allkeys" : "allchannels", StringComparer.Ordinal);
        return string.Join("; ", hidden.Select(same => $"unless the user has {same.Key}, also: {SetUser(same)}").Prepend(SetUser(rules)));

        string SetUser(IEnumerable<string> some) => $"ACL SETUSER {user} {string.Join(' ', some)}";
    }
}

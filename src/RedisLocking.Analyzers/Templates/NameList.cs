namespace RedisLocking.Analyzers.Templates;

/// <summary>Formats the properties of a type or the parameters of a route for a message.</summary>
internal static class NameList
{
    /// <summary>Returns a phrase such as <c>has no property</c> or <c>has the properties a, b</c>.</summary>
    public static string Format(string kind, IReadOnlyCollection<string> names) => names.Count switch
    {
        0 => $"has no {kind}",
        1 => $"has the {kind} {names.First()}",
        _ when kind == "property" => $"has the properties {string.Join(", ", names)}",
        _ => $"has the {kind}s {string.Join(", ", names)}",
    };
}

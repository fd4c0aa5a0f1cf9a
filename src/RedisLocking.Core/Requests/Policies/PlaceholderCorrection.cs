using RedisLocking.Core.Text;

namespace RedisLocking.Core.Requests.Policies;

/// <summary>
/// Represents the source and the path that an invalid placeholder was probably meant to have. The analyzers link this file, so they suggest the same
/// placeholders as the startup checks.
/// </summary>
internal sealed record PlaceholderCorrection(string? Source, string Path)
{
    /// <summary>Gets the placeholder without braces and modifiers, as it's written in <c>OptionalValues</c>.</summary>
    public string Name => FormatName(Source, Path);

    /// <summary>Formats a source and a path as they're written in <c>OptionalValues</c>.</summary>
    public static string FormatName(string? source, string path) => source is null ? path : $"{source}:{path}";

    /// <summary>Selects the correction for an endpoint's placeholder that has no source and matches no route or query parameter.</summary>
    /// <param name="path">The path of the placeholder.</param>
    /// <param name="parameterNames">The names of the route and query parameters.</param>
    /// <param name="inBody">The correction that reads the body, if any. It takes precedence only if it corrects no spelling error.</param>
    public static PlaceholderCorrection? FindForEndpoint(string path, IReadOnlyCollection<string> parameterNames, PlaceholderCorrection? inBody)
    {
        if (string.Equals(path, inBody?.Path, StringComparison.OrdinalIgnoreCase))
            return inBody;

        return Spelling.FindClosest(path, parameterNames) is { } parameter ? new PlaceholderCorrection(Source: null, parameter) : inBody;
    }

    /// <summary>Removes a leading parameter name from a path. For example, the JSON of a parameter <c>user</c> has no <c>user.email</c>.</summary>
    public static string RemoveParameterName(string path, string parameterName) =>
        path.StartsWith($"{parameterName}.", StringComparison.OrdinalIgnoreCase) ? path[(parameterName.Length + 1)..] : path;

    /// <summary>Corrects the spelling of each name in a path. Returns null unless the result leads to a value that can be part of a lock name.</summary>
    /// <param name="type">The type at which the path starts.</param>
    /// <param name="path">The path as it's written.</param>
    /// <param name="getProperties">Returns the properties of a type. If multiple properties have the same name, the first one is used.</param>
    /// <param name="isValue">Determines whether a placeholder can refer to a value of a type.</param>
    public static string? FindPath<TType>(
        TType type, string path, Func<TType, IEnumerable<(string Name, TType Type)>> getProperties, Func<TType, bool> isValue)
    {
        List<string> correctedNames = [];
        foreach (var written in path.Split('.').Where(static name => name.Length > 0))
        {
            var properties = getProperties(type).ToLookup(static property => property.Name, static property => property.Type, StringComparer.Ordinal);
            var name = properties.Contains(written) ? written : Spelling.FindClosest(written, [.. properties.Select(static group => group.Key)]);
            if (name is null)
                return null;

            correctedNames.Add(name);
            type = properties[name].First();
        }

        return correctedNames.Count > 0 && isValue(type) ? string.Join(".", correctedNames) : null;
    }

    /// <summary>Formats the corrected placeholder, with the modifiers of the original one.</summary>
    public string Format(LockPlaceholder original)
    {
        var modifiers = string.Concat(original.Modifiers.Select(static modifier => $"|{modifier}"));
        return $"{{{Name}{modifiers}}}";
    }
}

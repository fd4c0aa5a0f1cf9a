using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Names;

/// <summary>
/// The header in which a client repeats the name of the path. A proxy that takes a base path off decodes the path, merges its slashes and
/// resolves its dots, which would give another name.
/// </summary>
/// <remarks>The header may differ from the path only in this way. Otherwise a caller could avoid the rules that a proxy has for paths.</remarks>
internal static class NameHeader
{
    public const string Name = "RedisLocking-Name";

    public static readonly RequestHeader Description = new(
        Name, "The name or key of the path again, percent-encoded. It then stays the same behind a proxy that merges slashes or resolves dots.");

    /// <summary>The name that the client has sent. Without the header, it is that of the path.</summary>
    /// <exception cref="ProblemException">The header is invalid, or has another name than the path.</exception>
    public static string Restore(HttpRequest request, string inPath)
    {
        if (!request.Headers.TryGetValue(Name, out var header))
            return inPath;
        var sent = Decode(header.ToString());
        return SegmentsOf(sent).SequenceEqual(SegmentsOf(inPath), StringComparer.Ordinal)
            ? sent
            : throw ProblemException.BadRequest(
                $"The path has another name than the header {Name}. If a proxy has changed the name, let it pass the path on unchanged.");
    }

    private static string Decode(string header)
    {
        try
        {
            return PercentText.Decode(header);
        }
        catch (ArgumentException mistake)
        {
            throw ProblemException.BadRequest(mistake, $"{Name} is invalid. ");
        }
    }

    /// <summary>What remains of a name when slashes are merged and dots are resolved.</summary>
    private static Stack<string> SegmentsOf(string name)
    {
        var segments = new Stack<string>();
        foreach (var segment in name.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (segment == ".." && segments.TryPeek(out var last) && last != "..")
                segments.Pop();
            else if (segment != ".")
                segments.Push(segment);
        }

        return segments;
    }
}

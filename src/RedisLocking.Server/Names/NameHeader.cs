using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Names;

/// <summary>
/// Reads the <c>RedisLocking-Name</c> header, in which a client can send a copy of the name that's in the request path. The copy is needed because a proxy
/// that removes a path prefix can also decode the path, merge slashes and resolve dot segments, which would change the name.
/// </summary>
/// <remarks>Any other difference between the header and the path is rejected. Otherwise, a caller could bypass a proxy's path-based rules.</remarks>
internal static class NameHeader
{
    public const string Name = "RedisLocking-Name";

    public static readonly RequestHeader Description = new(
        Name, "The same name or key as in the path, percent-encoded. It preserves the name behind a proxy that merges slashes or resolves dot segments.");

    /// <summary>Returns the name that the client sent. Without the header, that's the name in the path.</summary>
    /// <exception cref="ProblemException">The header is invalid, or doesn't match the path.</exception>
    public static string Restore(HttpRequest request, string inPath)
    {
        if (!request.Headers.TryGetValue(Name, out var header))
            return inPath;
        var sent = Decode(header.ToString());
        var matchesPath = GetNormalizedSegments(sent).SequenceEqual(GetNormalizedSegments(inPath), StringComparer.Ordinal);
        if (matchesPath)
            return sent;
        throw ProblemException.BadRequest(
            $"The name in the path doesn't match the {Name} header. If a proxy changed the name, configure it to forward the path unchanged.");
    }

    private static string Decode(string header)
    {
        try
        {
            return PercentDecoder.Decode(header);
        }
        catch (ArgumentException exception)
        {
            throw ProblemException.BadRequest(exception, $"{Name} is invalid. ");
        }
    }

    /// <summary>
    /// Returns the segments that remain after slashes are merged and dot segments are resolved. For example, <c>a//b/../c</c> yields <c>a</c> and <c>c</c>.
    /// </summary>
    private static Stack<string> GetNormalizedSegments(string name)
    {
        var segments = new Stack<string>();
        foreach (var segment in name.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            var cancelsPreviousSegment = segment == ".." && segments.TryPeek(out var previous) && previous != "..";
            if (cancelsPreviousSegment)
                segments.Pop();
            else if (segment != ".")
                segments.Push(segment);
        }

        return segments;
    }
}

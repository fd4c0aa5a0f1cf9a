using System.Globalization;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Locks;

/// <summary>
/// Warns about lock names that were probably meant to refer to another lock. Names are compared byte by byte, so <c>import</c>, <c>Import</c> and
/// <c>import</c> with a trailing line break are three different locks.
/// </summary>
internal sealed class NameNotices(ILogger<NameNotices> logger)
{
    /// <summary>
    /// The maximum number of names in <c>_current</c>. When it's full, it replaces <c>_previous</c> and a new dictionary is started, which bounds the memory
    /// that recent names use.
    /// </summary>
    private const int MaxNamesPerDictionary = 10_000;

    private const int MaxTrackedNameLength = 200;

    private readonly Lock _gate = new();
    private Dictionary<string, Spellings> _previous = [with(StringComparer.Ordinal)];
    private Dictionary<string, Spellings> _current = new(StringComparer.Ordinal);

    public void AddNotices(HttpContext context, LockName name)
    {
        var (similarName, isNewSpelling) = Track(name.Value);
        if (DescribeInvisibleCharacters(name.Value) is { } invisibleCharacters)
        {
            var notice = $"The name contains {invisibleCharacters}. "
                + "It refers to a different lock than the name without them, because names are compared byte by byte.";
            Notices.Add(context, notice);
            if (isNewSpelling)
                logger.SuspiciousName(name, invisibleCharacters);
        }

        // The notice contains the similar name, so it's omitted if the caller can't access that lock.
        if (similarName is not null && context.User.CanAccess(similarName))
        {
            var notice = $"The lock {Uri.EscapeDataString(similarName)} was also requested recently. "
                + "It is a different lock, because names are compared byte by byte.";
            Notices.Add(context, notice);
            if (isNewSpelling)
                logger.SimilarNames(name, new LockName(similarName));
        }
    }

    /// <summary>Describes the invisible characters in a name. Returns null if there are none.</summary>
    private static string? DescribeInvisibleCharacters(string name)
    {
        if (char.IsWhiteSpace(name[0]) || char.IsWhiteSpace(name[^1]))
            return "leading or trailing white space";
        if (name.Any(IsInvisible))
            return "control characters or zero-width characters";
        return name.Any(IsCombiningAccent) ? "combining accents, as in macOS file names" : null;
    }

    private static bool IsCombiningAccent(char character) => character is >= '\u0300' and <= '\u036F';

    private static bool IsInvisible(char character) => char.GetUnicodeCategory(character) is UnicodeCategory.Control or UnicodeCategory.Format;

    /// <summary>Records a name. Returns a similar name that was requested recently, if any, and whether this spelling is new.</summary>
    private (string? SimilarName, bool IsNewSpelling) Track(string name)
    {
        if (name.Length > MaxTrackedNameLength)
            return (SimilarName: null, IsNewSpelling: false);
        var normalized = Normalize(name);
        lock (_gate)
        {
            if (!_current.TryGetValue(normalized, out var spellings))
                _previous.TryGetValue(normalized, out spellings);

            var isNewSpelling = spellings is null || !spellings.Contains(name);
            if (spellings?.Latest != name)
                spellings = new Spellings(Latest: name, Previous: spellings?.Latest);

            if (_current.Count >= MaxNamesPerDictionary)
            {
                _previous = _current;
                _current = new(StringComparer.Ordinal);
            }

            _current[normalized] = spellings;
            return (spellings.Previous, isNewSpelling);
        }
    }

    private static string Normalize(string name)
    {
        var visible = name.Any(IsInvisible) ? string.Concat(name.Where(character => !IsInvisible(character))) : name;
        return visible.Trim().ToLowerInvariant();
    }

    /// <summary>Represents the two most recent spellings of names that look the same.</summary>
    private sealed record Spellings(string Latest, string? Previous)
    {
        public bool Contains(string name) => name == Latest || name == Previous;
    }
}

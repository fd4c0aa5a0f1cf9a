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
    /// <summary>The number of names in a generation. Two generations are retained.</summary>
    private const int Remembered = 10_000;

    private const int LongestRemembered = 200;

    private readonly Lock _gate = new();
    private Dictionary<string, Spellings> _before = [];
    private Dictionary<string, Spellings> _now = new(StringComparer.Ordinal);

    public void PointOut(HttpContext context, LockName name)
    {
        var (other, isNew) = Remember(name.Value);
        if (Describe(name.Value) is { } oddity)
        {
            Notices.Add(
                context, $"The name contains {oddity}. It refers to a different lock than the name without them, because names are compared byte by byte.");
            if (isNew)
                logger.OddName(name, oddity);
        }

        if (other is null || !context.User.MayUse(other))
            return;
        Notices.Add(
            context, $"The lock {Uri.EscapeDataString(other)} was also requested recently. It is a different lock, because names are compared byte by byte.");
        if (isNew)
            logger.SimilarNames(name, new LockName(other));
    }

    /// <summary>Describes the invisible characters in a name. Returns null if there are none.</summary>
    private static string? Describe(string name)
    {
        if (char.IsWhiteSpace(name[0]) || char.IsWhiteSpace(name[^1]))
            return "leading or trailing white space";
        if (name.Any(IsUnseen))
            return "control characters or zero-width characters";
        return name.Any(character => character is >= '\u0300' and <= '\u036F') ? "combining accents, as in macOS file names" : null;
    }

    private static bool IsUnseen(char character) => char.GetUnicodeCategory(character) is UnicodeCategory.Control or UnicodeCategory.Format;

    /// <summary>Records a name. Returns a similar name that was requested recently, if any, and whether this spelling is new.</summary>
    private (string? Other, bool IsNew) Remember(string name)
    {
        if (name.Length > LongestRemembered)
            return (null, false);
        var folded = Fold(name);
        lock (_gate)
        {
            if (!_now.TryGetValue(folded, out var known))
                _before.TryGetValue(folded, out known);
            var isNew = known is null || (known.Latest != name && known.Other != name);
            if (known?.Latest != name)
                known = new Spellings(name, known?.Latest);
            if (_now.Count >= Remembered)
            {
                _before = _now;
                _now = new(StringComparer.Ordinal);
            }

            _now[folded] = known;
            return (known.Other, isNew);
        }
    }

    private static string Fold(string name)
    {
        var seen = name.Any(IsUnseen) ? string.Concat(name.Where(character => !IsUnseen(character))) : name;
        return seen.Trim().ToLowerInvariant();
    }

    /// <summary>Represents the two most recent spellings of names that look the same.</summary>
    private sealed record Spellings(string Latest, string? Other);
}

using System.Text;
using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>
/// Detects templates whose names depend on Unicode normalization, in a process that doesn't support it. With invariant globalization, which is the default
/// in the Alpine and chiseled images, <see cref="string.Normalize(NormalizationForm)"/> returns its input.
/// </summary>
internal static class NormalizationCheck
{
    private static readonly bool CanNormalize = "e\u0301".Normalize(NormalizationForm.FormC) == "\u00e9";

    private static bool _wasLogged;

    /// <summary>Logs a warning for the first affected template of the process.</summary>
    public static void WarnIfAffected(IEnumerable<LockTemplate> templates, ILoggerFactory? loggerFactory)
    {
        if (CanNormalize || loggerFactory is null)
            return;
        if (templates.FirstOrDefault(UsesNormalization) is not { } template)
            return;

        var wasLogged = Interlocked.Exchange(ref _wasLogged, true);
        if (!wasLogged)
            loggerFactory.CreateLogger(SetUpLog.Category).NormalizationUnavailable(template.ToString());
    }

    private static bool UsesNormalization(LockTemplate template) =>
        template.Placeholders.SelectMany(static placeholder => placeholder.Modifiers).Any(static modifier => modifier is "lower" or "upper");
}

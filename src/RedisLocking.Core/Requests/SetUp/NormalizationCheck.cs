using System.Text;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.Core.Requests.SetUp;

/// <summary>
/// Detects templates whose names depend on Unicode normalization, in a process that doesn't support it. With invariant globalization, which is the default
/// in the Alpine and chiseled images, <see cref="string.Normalize(NormalizationForm)"/> returns its input.
/// </summary>
internal static class NormalizationCheck
{
    private static readonly bool CanNormalize = "e\u0301".Normalize(NormalizationForm.FormC) == "\u00e9";

    private static readonly OnceFlag Logged = new();

    /// <summary>Logs a warning for the first affected template of the process.</summary>
    public static void WarnIfAffected(IEnumerable<LockTemplate> templates, ILoggerFactory? loggerFactory)
    {
        if (CanNormalize || loggerFactory is null)
            return;
        if (templates.FirstOrDefault(UsesNormalization) is not { } template)
            return;

        if (Logged.TrySet())
            loggerFactory.CreateLogger(SetUpLog.Category).NormalizationUnavailable(template.ToString());
    }

    private static bool UsesNormalization(LockTemplate template) =>
        template.Placeholders.SelectMany(static placeholder => placeholder.Modifiers).Any(static modifier => modifier is "lower" or "upper");
}

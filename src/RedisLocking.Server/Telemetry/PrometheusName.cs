using System.Diagnostics.Metrics;
using System.Text;

namespace RedisLocking.Server.Telemetry;

/// <summary>Translates names for Prometheus, as specified in OpenTelemetry's "Prometheus and OpenMetrics Compatibility".</summary>
internal static class PrometheusName
{
    /// <summary>
    /// Returns the name of a metric. For example, <c>redislocking.wait.duration</c> with the unit <c>s</c> becomes
    /// <c>redislocking_wait_duration_seconds</c>. The name of a counter ends with <c>_total</c>.
    /// </summary>
    public static string From(Instrument instrument, bool isCounter)
    {
        var name = Sanitize(instrument.Name);
        if (GetUnitSuffix(instrument.Unit) is { } unit)
            name = EnsureSuffix(name, "_" + unit);
        return isCounter ? EnsureSuffix(name, "_total") : name;
    }

    /// <summary>Replaces a leading digit and each run of characters other than ASCII letters and digits with an underscore.</summary>
    public static string Sanitize(string name)
    {
        var sanitized = new StringBuilder(name.Length);
        foreach (var character in name)
        {
            if (char.IsAsciiLetter(character) || (char.IsAsciiDigit(character) && sanitized.Length > 0))
                sanitized.Append(character);
            else if (sanitized.Length == 0 || sanitized[^1] != '_')
                sanitized.Append('_');
        }

        return sanitized.ToString();
    }

    private static string EnsureSuffix(string name, string suffix) => name.EndsWith(suffix, StringComparison.Ordinal) ? name : name + suffix;

    // Other units get no suffix. In particular, an annotation in braces, such as {request}, describes what is counted and isn't a unit.
    private static string? GetUnitSuffix(string? unit) => unit switch
    {
        "s" => "seconds",
        "ms" => "milliseconds",
        "By" => "bytes",
        "%" => "percent",
        _ => null,
    };
}

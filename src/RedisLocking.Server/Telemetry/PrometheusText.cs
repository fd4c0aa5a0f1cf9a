using System.Globalization;
using System.Text;

namespace RedisLocking.Server.Telemetry;

/// <summary>Writes metrics in Prometheus' text format, version 0.0.4 (prometheus.io, "Exposition formats").</summary>
internal static class PrometheusText
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    public static string Write(IReadOnlyList<Metric> metrics)
    {
        var text = new StringBuilder();

        // Instruments with the same name are merged into one metric. Those whose type differs from the first one are skipped.
        foreach (var group in metrics.GroupBy(metric => metric.Name, StringComparer.Ordinal))
        {
            var first = group.First();
            var lines = new StringBuilder();
            foreach (var metric in group.Where(metric => metric.PrometheusType == first.PrometheusType))
                metric.ForEachSeries(series => Append(lines, metric, series));
            if (lines.Length == 0)
                continue;
            text.Append("# HELP ").Append(first.Name).Append(' ').Append(Escape(first.Description, escapeQuotes: false)).Append('\n');
            text.Append("# TYPE ").Append(first.Name).Append(' ').Append(first.PrometheusType).Append('\n').Append(lines);
        }

        return text.ToString();
    }

    private static void Append(StringBuilder text, Metric metric, MetricSeries series)
    {
        var labels = GetLabels(series);
        if (series.Counts is not { } counts)
        {
            AppendLine(text, metric.Name, labels, series.Value);
            return;
        }

        // In Prometheus, each bucket also counts the measurements of all lower buckets.
        long cumulativeCount = 0;
        for (var bucket = 0; bucket < counts.Count; bucket++)
        {
            cumulativeCount += counts[bucket];
            var bound = bucket < metric.Bounds!.Count ? FormatNumber(metric.Bounds[bucket]) : "+Inf";
            AppendLine(text, metric.Name + "_bucket", [.. labels, $"le=\"{bound}\""], cumulativeCount);
        }

        AppendLine(text, metric.Name + "_sum", labels, series.Value);
        AppendLine(text, metric.Name + "_count", labels, cumulativeCount);
    }

    private static List<string> GetLabels(MetricSeries series) => [.. series.Tags.Select(FormatLabel)];

    private static string FormatLabel(KeyValuePair<string, object?> tag)
    {
        var value = Convert.ToString(tag.Value, CultureInfo.InvariantCulture) ?? "";
        return $"{PrometheusName.Sanitize(tag.Key)}=\"{Escape(value, escapeQuotes: true)}\"";
    }

    private static void AppendLine(StringBuilder text, string name, List<string> labels, double value)
    {
        text.Append(name);
        if (labels.Count > 0)
            text.Append('{').AppendJoin(',', labels).Append('}');
        text.Append(' ').Append(FormatNumber(value)).Append('\n');
    }

    private static string FormatNumber(double value) => value switch
    {
        double.PositiveInfinity => "+Inf",
        double.NegativeInfinity => "-Inf",
        _ => value.ToString("R", CultureInfo.InvariantCulture),
    };

    private static string Escape(string text, bool escapeQuotes)
    {
        var escaped = text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal);
        return escapeQuotes ? escaped.Replace("\"", "\\\"", StringComparison.Ordinal) : escaped;
    }
}

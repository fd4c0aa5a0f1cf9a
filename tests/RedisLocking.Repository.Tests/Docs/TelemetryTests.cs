using System.Text.RegularExpressions;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies that docs/telemetry.md lists every metric, tag, and warning in the source code.</summary>
[Tier.Unit]
public sealed partial class TelemetryTests
{
    private const string Page = "docs/telemetry.md";

    [Theory]
    [InlineData("RedisLocking", "src/RedisLocking/Diagnostics/LockMetrics.cs", "src/RedisLocking.Hosting/Diagnostics/JobMetrics.cs")]
    [InlineData("RedisLocking.AspNetCore", "src/RedisLocking.AspNetCore/Diagnostics/RequestMetrics.cs")]
    [InlineData("RedisLocking.Optimistic", "src/RedisLocking.Optimistic/Diagnostics/StoreMetrics.cs")]
    [InlineData("RedisLocking.Server", "src/RedisLocking.Server/Telemetry/ServiceMetrics.cs", "src/RedisLocking.Server/Status/RedisMonitor.cs")]
    public void Each_meter_table_lists_its_instruments(string meter, params string[] sources)
    {
        var code = string.Concat(sources.Select(RepositoryFiles.Read));
        code.ShouldContain($"MeterName = \"{meter}\"");

        MarkdownTable.Find(Page, $"meter `{meter}`").Rows
            .Select(row => (MarkdownTable.GetCodeSpans(row[0]).ShouldHaveSingleItem(), row[1]))
            .ShouldBe(Instrument().Matches(code).Select(match => (match.Groups["name"].Value, GetInstrumentType(match))), ignoreOrder: true);
    }

    [Fact]
    public void Every_tag_value_is_documented()
    {
        var page = RepositoryFiles.Read(Page);
        var values = Constant().Matches(RepositoryFiles.Read("src/RedisLocking/Diagnostics/LockResults.cs"))
            .Select(match => match.Groups["value"].Value).ToList();

        values.Count.ShouldBeGreaterThan(10);
        values.Where(value => !page.Contains($"`{value}`", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    [Fact]
    public void Every_metric_and_span_tag_is_documented()
    {
        var page = RepositoryFiles.Read(Page);

        Constant().Matches(RepositoryFiles.Read("src/RedisLocking/Diagnostics/LockTags.cs")).Select(match => match.Groups["value"].Value)
            .Where(tag => !page.Contains($"`{tag}`", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    [Fact]
    public void Warning_table_lists_every_warning_event_ID()
    {
        string[] logs =
        [
            "/Diagnostics/LockLog.cs", ".Core/Threads/IsolatedLogger.cs", ".Core/Locks/Flows/FlowLog.cs", ".Core/Locks/Jobs/JobLog.cs",
            ".Core/Migration/AdapterLog.cs",
        ];
        var ids = logs.SelectMany(log => Warning().Matches(RepositoryFiles.Read($"src/RedisLocking{log}"))).Select(match => match.Groups["id"].Value);

        MarkdownTable.Find(Page, "event id in `RedisLocking`").Rows.SelectMany(row => row[0].Split(", ")).ShouldBe(ids, ignoreOrder: true);
    }

    private static string GetInstrumentType(Match instrument)
    {
        var type = instrument.Groups["type"].Value switch
        {
            "Counter" or "ObservableCounter" => "counter",
            "UpDownCounter" => "up-down counter",
            "Histogram" => "histogram",
            "ObservableGauge" => "gauge",
            var other => throw new NotSupportedException($"No table format is defined for {other}."),
        };
        return instrument.Groups["unit"].Value is "s" ? $"{type}, s" : type;
    }

    [GeneratedRegex("""\.Create(?<type>[A-Za-z]+?)(<[a-z]+>)?\(\s*"(?<name>redislocking[a-z._]+)"([^;]*? "(?<unit>s)",)?""", RegexOptions.ExplicitCapture)]
    private static partial Regex Instrument();

    [GeneratedRegex("""const string \w+ = "(?<value>[^"]+)";""", RegexOptions.ExplicitCapture)]
    private static partial Regex Constant();

    [GeneratedRegex(@"\[LoggerMessage\(\s*(?<id>\d+),\s+LogLevel\.Warning,", RegexOptions.ExplicitCapture)]
    private static partial Regex Warning();
}

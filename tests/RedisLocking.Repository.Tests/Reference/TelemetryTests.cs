using System.Text.RegularExpressions;
using RedisLocking.Repository.Tests.Compatibility;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Reference;

/// <summary>Verifies that the references of log events and metrics are current and complete.</summary>
[Tier.Unit]
public sealed partial class TelemetryTests
{
    [Fact]
    public void Log_event_reference_is_current() => GeneratedPage.AssertIsCurrent(LogEventsPage.Path, LogEventsPage.Generate());

    [Fact]
    public void Every_warning_and_error_has_a_category_and_a_remedy()
    {
        var events = LogEventsPage.Events.Select(group => group.Key).ToList();

        events.Except(LogEventsPage.EventsWithRemedy).ShouldBeEmpty($"Add these events to {LogEventsPage.DataFile}.");
        LogEventsPage.EventsWithRemedy.Except(events).ShouldBeEmpty($"Remove these events from {LogEventsPage.DataFile}.");
    }

    [Fact]
    public void Metrics_reference_is_current() => GeneratedPage.AssertIsCurrent(MetricsPage.Path, MetricsPage.Generate());

    [Fact]
    public void Every_instrument_has_a_list_of_tags() =>
        MetricsPage.Tags.Keys.ShouldBe(MetricsPage.Instruments.Select(instrument => instrument.Name), ignoreOrder: true, $"Update {MetricsPage.DataFile}.");

    [Fact]
    public void Every_metric_span_and_tag_name_is_documented() =>
        AssertDocumented(ProductMetadata.Assemblies.SelectMany(ProductMetadata.GetLiterals).Where(literal => TelemetryName().IsMatch(literal)));

    [Theory]
    [InlineData("src/RedisLocking/Diagnostics/LockTags.cs")]
    [InlineData("src/RedisLocking/Diagnostics/LockResults.cs")]
    [InlineData("src/RedisLocking.AspNetCore/Diagnostics/RequestResults.cs")]
    [InlineData("src/RedisLocking.AspNetCore/Diagnostics/IdempotencyResults.cs")]
    public void Every_tag_and_tag_value_is_documented(string source) =>
        AssertDocumented(Constant().Matches(RepositoryFiles.Read(source)).Select(match => match.Groups["value"].Value));

    private static void AssertDocumented(IEnumerable<string> names)
    {
        var page = RepositoryFiles.Read(MetricsPage.Path);
        var expected = names.ToList();

        expected.ShouldNotBeEmpty();
        expected.Where(name => !page.Contains($"`{name}`", StringComparison.Ordinal)).ShouldBeEmpty($"Add these names to {MetricsPage.Path}.");
    }

    [GeneratedRegex(@"^(redislocking|lock)\.[a-z_.]+$", RegexOptions.ExplicitCapture)]
    private static partial Regex TelemetryName();

    [GeneratedRegex("""const string \w+ = "(?<value>[^"]+)";""", RegexOptions.ExplicitCapture)]
    private static partial Regex Constant();
}

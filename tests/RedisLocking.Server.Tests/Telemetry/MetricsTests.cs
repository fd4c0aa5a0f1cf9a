using System.Diagnostics.Metrics;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using RedisLocking.Server.Telemetry;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Tests the Prometheus endpoint and its text format.</summary>
[Tier.Redis]
public sealed partial class MetricsTests(RedisServerFixture redis)
{
    [Fact]
    public async Task Metrics_port_serves_only_metrics_and_the_API_port_serves_none()
    {
        var port = LoopbackPort.Pick();
        await using var service = await TestService.StartAsync(redis.Server, $"Metrics:Port={port}");
        using var metrics = new ServiceClient(new Uri($"http://127.0.0.1:{port}"));
        var held = await service.Http.PostAsync("/v1/locks/secret-name");
        await service.Http.PostAsync("/v1/locks/secret-name");
        await service.Http.DeleteAsync(held.Lease);

        var text = (await metrics.GetAsync("/metrics")).Text;

        GetSamples(text).ShouldContain(
            sample => sample.StartsWith("redislocking_acquisitions_total{", StringComparison.Ordinal)
                && sample.Contains("kind=\"mutex\"", StringComparison.Ordinal));
        foreach (var name in new[]
        {
            "redislocking_service_waiting 0",
            "http_server_request_duration_seconds_count",
            "dotnet_process_memory_working_set_bytes",
            "kestrel_active_connections",
            "redislocking_wait_duration_seconds_bucket",
        })
            text.ShouldContain(name);
        text.ShouldNotContain("secret-name");
        text.ShouldNotContain(held["lease"]);
        (await metrics.GetAsync("/v1/locks")).Status.ShouldBe(HttpStatusCode.NotFound);
        (await metrics.GetAsync("/")).Status.ShouldBe(HttpStatusCode.NotFound);
        (await service.Http.GetAsync("/metrics")).Status.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Metrics_response_follows_the_Prometheus_text_format()
    {
        var port = LoopbackPort.Pick();
        await using var service = await TestService.StartAsync(redis.Server, $"Metrics:Port={port}");
        using var metrics = new ServiceClient(new Uri($"http://127.0.0.1:{port}"));
        await service.Http.PostAsync("/v1/locks/a");

        var response = await metrics.GetAsync("/metrics");

        response.Headers["Content-Type"].ShouldBe("text/plain; version=0.0.4; charset=utf-8");
        FindFormatErrors(response.Text).ShouldBeEmpty();
    }

    [Fact]
    public void Format_validator_finds_no_errors_in_valid_text() => FindFormatErrors("# TYPE a counter\na{b=\"c\"} 1\n").ShouldBeEmpty();

    [Theory]
    [InlineData("a 1\n", "a has no TYPE")]
    [InlineData("# TYPE a counter\n# TYPE a counter\na 1\n", "two TYPEs")]
    [InlineData("# TYPE a counter\na{b=c} 1\n", "is not a sample")]
    [InlineData("# TYPE a counter\na{b=\"c\"} 1\na{b=\"c\"} 2\n", "is a duplicate")]
    [InlineData("# TYPE a histogram\na_bucket{le=\"1\"} 2\na_bucket{le=\"+Inf\"} 1\na_sum 1\na_count 1\n", "decreases")]
    [InlineData("# TYPE a counter\na 1", "line break")]
    public void Format_validator_detects_each_kind_of_error(string text, string expectedError) =>
        string.Join(' ', FindFormatErrors(text)).ShouldContain(expectedError);

    [Fact]
    public void Series_that_is_no_longer_observed_is_omitted()
    {
        using var meter = new Meter("RedisLocking.Test.Observed");
        using var listener = new MetricListener([meter.Name]);
        var server = "";
        meter.CreateObservableGauge("some.size", () => new Measurement<int>(7, new KeyValuePair<string, object?>("server", server)));

        foreach (var primary in new[] { "first", "second", "first" })
        {
            server = primary;
            GetSamples(PrometheusText.Write(listener.Collect())).ShouldBe([$"some_size{{server=\"{primary}\"}} 7"]);
        }
    }

    [Fact]
    public void Every_instrument_type_is_written_in_the_Prometheus_text_format()
    {
        using var meter = new Meter("RedisLocking.Test");
        using var listener = new MetricListener(["RedisLocking.Test"]);
        var counter = meter.CreateCounter<long>("some.thing", "{thing}", "Things.\nTwo \\ lines.");
        var upDown = meter.CreateUpDownCounter<int>("some.level");
        var histogram = meter.CreateHistogram("some.duration", "s", advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.5, 1] });
        meter.CreateObservableGauge("some.size", () => 7.5, "By");
        meter.CreateObservableCounter("some.total", () => 3L);
        counter.Add(2, new KeyValuePair<string, object?>("the.kind", "a\"b"));
        counter.Add(3, new KeyValuePair<string, object?>("the.kind", "a\"b"));
        upDown.Add(5);
        upDown.Add(-2);
        foreach (var seconds in new[] { 0.5, 0.7, 3 })
            histogram.Record(seconds);

        var text = PrometheusText.Write(listener.Collect());

        FindFormatErrors(text).ShouldBeEmpty();
        text.ShouldBe("""
            # HELP some_duration_seconds 
            # TYPE some_duration_seconds histogram
            some_duration_seconds_bucket{le="0.5"} 1
            some_duration_seconds_bucket{le="1"} 2
            some_duration_seconds_bucket{le="+Inf"} 3
            some_duration_seconds_sum 4.2
            some_duration_seconds_count 3
            # HELP some_level 
            # TYPE some_level gauge
            some_level 3
            # HELP some_size_bytes 
            # TYPE some_size_bytes gauge
            some_size_bytes 7.5
            # HELP some_thing_total Things.\nTwo \\ lines.
            # TYPE some_thing_total counter
            some_thing_total{the_kind="a\"b"} 5
            # HELP some_total 
            # TYPE some_total counter
            some_total 3

            """.ReplaceLineEndings("\n").Replace("a\"b", "a\\\"b", StringComparison.Ordinal));
    }

    [Fact]
    public void Measurements_above_the_series_limit_use_the_overflow_series()
    {
        using var meter = new Meter("RedisLocking.Test.Many");
        using var listener = new MetricListener(["RedisLocking.Test.Many"]);
        var counter = meter.CreateCounter<long>("some.thing");
        for (var tag = 0; tag < Metric.MaxSeries + 5; tag++)
            counter.Add(1, new KeyValuePair<string, object?>("tag", tag));

        var text = PrometheusText.Write(listener.Collect());

        GetSamples(text).Count().ShouldBe(Metric.MaxSeries + 1);
        text.ShouldContain("some_thing_total{otel_metric_overflow=\"true\"} 5\n");
    }

    private static IEnumerable<string> GetSamples(string text) => text.Split('\n').Where(line => line.Length > 0 && line[0] != '#');

    /// <summary>Returns the violations of the Prometheus text exposition format.</summary>
    private static List<string> FindFormatErrors(string text)
    {
        var errors = new List<string>();
        if (!text.EndsWith('\n'))
            errors.Add("The last line has no line break.");
        var typesByMetric = new Dictionary<string, string>(StringComparer.Ordinal);
        var seenSeries = new HashSet<string>(StringComparer.Ordinal);
        var lastBucketCounts = new Dictionary<string, double>(StringComparer.Ordinal);
        foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.StartsWith("# HELP ", StringComparison.Ordinal))
                continue;
            if (line.StartsWith("# TYPE ", StringComparison.Ordinal))
            {
                var words = line.Split(' '); // For example: # TYPE some_total counter
                if (!typesByMetric.TryAdd(words[2], words[3]))
                    errors.Add($"{line}: two TYPEs of one name.");
                continue;
            }

            var sample = SampleRegex().Match(line);
            if (!sample.Success)
            {
                errors.Add($"'{line}' is not a sample.");
                continue;
            }

            var name = sample.Groups["name"].Value;
            var labels = sample.Groups["labels"].Value;
            if (!HasType(name, typesByMetric))
                errors.Add($"{name} has no TYPE.");
            if (!seenSeries.Add(name + labels))
                errors.Add($"'{line}' is a duplicate.");
            if (name.EndsWith("_bucket", StringComparison.Ordinal))
            {
                // Buckets are cumulative, so each count must be at least the previous count of the same histogram.
                var histogram = name + BucketBoundRegex().Replace(labels, "");
                var count = double.Parse(sample.Groups["value"].Value, CultureInfo.InvariantCulture);
                if (lastBucketCounts.TryGetValue(histogram, out var previousCount) && count < previousCount)
                    errors.Add($"'{line}' decreases.");
                lastBucketCounts[histogram] = count;
            }
        }

        return errors;
    }

    // The TYPE line of a histogram also covers the names with its three suffixes.
    private static bool HasType(string name, Dictionary<string, string> typesByMetric)
    {
        if (typesByMetric.ContainsKey(name))
            return true;

        var histograms = typesByMetric.Where(entry => entry.Value == "histogram").Select(entry => entry.Key);
        return histograms.Any(histogram => name == $"{histogram}_bucket" || name == $"{histogram}_sum" || name == $"{histogram}_count");
    }

    [GeneratedRegex(
        """^(?<name>[a-zA-Z_:][a-zA-Z0-9_:]*)(?<labels>\{([a-zA-Z_][a-zA-Z0-9_]*="([^"\\]|\\["\\n])*",?)*\})? """
        + """(?<value>[-+]?(\d+(\.\d+)?([eE][-+]?\d+)?|Inf)|NaN)$""")]
    private static partial Regex SampleRegex();

    [GeneratedRegex("""le="[^"]*",?""")]
    private static partial Regex BucketBoundRegex();
}

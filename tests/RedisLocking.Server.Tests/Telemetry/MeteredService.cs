using System.Globalization;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Hosts a service instance and reads its Prometheus metrics.</summary>
internal sealed class MeteredService(TestService service, int port) : IAsyncDisposable
{
    private readonly ServiceClient _metrics = new(new Uri($"http://127.0.0.1:{port}"));

    public TestService Service => service;

    public ServiceClient Http => service.Http;

    /// <summary>Starts an instance with a free metrics port. The callback receives the <c>Metrics:Port</c> setting and starts the service.</summary>
    public static async Task<MeteredService> StartAsync(Func<string, Task<TestService>> startWithSetting)
    {
        var port = LoopbackPort.Pick();
        return new MeteredService(await startWithSetting($"Metrics:Port={port}"), port);
    }

    /// <summary>Returns the series of a metric, keyed by their label values, such as <c>mutex expired</c>.</summary>
    public async Task<Dictionary<string, double>> ReadAsync(string metric)
    {
        var response = await _metrics.GetAsync("/metrics");

        // A line has the form: some_total{kind="mutex",reason="expired"} 2
        return response.Text.Split('\n')
            .Where(line => line.Split('{', ' ')[0] == metric)
            .ToDictionary(GetLabelValues, line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

        // After a split at the quotation marks, the values have the odd indexes.
        static string GetLabelValues(string line) => string.Join(' ', line.Split('"').Where((_, index) => index % 2 == 1));
    }

    /// <summary>Sums a metric across instances and formats the nonzero series in order, such as <c>mutex expired=2, read forced=1</c>.</summary>
    public static async Task<string> SumAsync(string metric, params MeteredService[] instances)
    {
        var seriesByInstance = await Task.WhenAll(instances.Select(instance => instance.ReadAsync(metric)));
        var sums = seriesByInstance
            .SelectMany(series => series)
            .Where(series => series.Value != 0)
            .GroupBy(series => series.Key)
            .Select(group => $"{group.Key}={group.Sum(series => series.Value)}")
            .Order(StringComparer.Ordinal);
        return string.Join(", ", sums);
    }

    public static async Task ShouldSumToAsync(string expected, string metric, params MeteredService[] instances)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var sum = await SumAsync(metric, instances);
        while (sum != expected && !timeout.IsCancellationRequested)
        {
            await Task.Delay(100);
            sum = await SumAsync(metric, instances);
        }
        sum.ShouldBe(expected, metric);
    }

    public async ValueTask DisposeAsync()
    {
        _metrics.Dispose();
        await service.DisposeAsync();
    }
}

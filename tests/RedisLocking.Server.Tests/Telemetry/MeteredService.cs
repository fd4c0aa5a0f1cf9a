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

    public static async Task<MeteredService> StartAsync(Func<string, Task<TestService>> startWithSetting)
    {
        var port = LoopbackPort.Pick();
        return new MeteredService(await startWithSetting($"Metrics:Port={port}"), port);
    }

    /// <summary>Returns the series of a metric, keyed by their label values, such as <c>mutex expired</c>.</summary>
    public async Task<Dictionary<string, double>> ReadAsync(string metric) => (await _metrics.GetAsync("/metrics")).Text.Split('\n')
        .Where(line => line.Split('{', ' ')[0] == metric)
        .ToDictionary(
            line => string.Join(' ', line.Split('"').Where((_, index) => index % 2 == 1)),
            line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    /// <summary>Sums a metric across instances and formats the nonzero series in order, such as <c>mutex expired=2, read forced=1</c>.</summary>
    public static async Task<string> SumAsync(string metric, params MeteredService[] instances) => string.Join(", ", (await Task.WhenAll(instances.Select(instance => instance.ReadAsync(metric))))
        .SelectMany(series => series).Where(series => series.Value != 0).GroupBy(series => series.Key)
        .Select(same => $"{same.Key}={same.Sum(series => series.Value)}").Order(StringComparer.Ordinal));

    public static async Task ShouldSumToAsync(string expected, string metric, params MeteredService[] instances)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        string sum;
        while ((sum = await SumAsync(metric, instances)) != expected && !timeout.IsCancellationRequested)
            await Task.Delay(100);
        sum.ShouldBe(expected, metric);
    }

    public async ValueTask DisposeAsync()
    {
        _metrics.Dispose();
        await service.DisposeAsync();
    }
}

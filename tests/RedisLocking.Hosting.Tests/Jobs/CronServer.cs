using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

/// <summary>Represents one application instance: a host with the cron job "report", on a lock provider that all instances share.</summary>
internal sealed class CronServer : IAsyncDisposable
{
    private readonly IHost _host;

    private CronServer(IHost host) => _host = host;

    public RecordedLog Log => (RecordedLog)_host.Services.GetRequiredService<ILoggerFactory>();

    public IMeterFactory Meters => _host.Services.GetRequiredService<IMeterFactory>();

    public static async Task<CronServer> StartAsync(
        ILockProvider locks,
        TimeProvider time,
        string cron,
        Func<JobRun, CancellationToken, Task> work,
        Action<CronJobOptions>? configure = null,
        Action<HostApplicationBuilder>? build = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddSingleton(locks).AddSingleton(time).AddSingleton(work).AddSingleton<ILoggerFactory>(new RecordedLog(LogLevel.Information));
        builder.Services.AddCronJob<Report>("report", cron, configure);
        builder.Services.AddHealthChecks();
        build?.Invoke(builder);
        var host = builder.Build();
        try
        {
            await host.StartAsync();
            return new CronServer(host);
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    /// <summary>Returns the metrics of this host, each formatted as "meter name unit tags value".</summary>
    public IReadOnlyList<string> ReadMetrics()
    {
        var meters = Meters;
        var values = new List<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == meters)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
            values.Add($"{instrument.Meter.Name} {instrument.Name} {instrument.Unit} {string.Join(',', tags.ToArray())} {value}"));
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }

    public Task<HealthReport> CheckHealthAsync() => _host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

    public void RequestStop() => _host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

    /// <summary>Stops the host, and lets a run continue until the shutdown deadline.</summary>
    public Task StopGracefullyAsync() => _host.StopAsync();

    /// <summary>Stops the host as if its shutdown timeout had elapsed, so that a run is canceled although the clock is frozen.</summary>
    public async Task StopAsync()
    {
        await _host.StopAsync(new CancellationToken(canceled: true));
        var job = _host.Services.GetServices<IHostedService>().OfType<CronJobHost>().First();
        await job.ExecuteTask!.WaitAsync(TestTimeouts.ServerCall).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        job.ExecuteTask.IsCompleted.ShouldBeTrue();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _host.Dispose();
    }

    private sealed class Report(Func<JobRun, CancellationToken, Task> work) : ICronJob
    {
        public Task RunAsync(JobRun run, CancellationToken cancellationToken) => work(run, cancellationToken);
    }
}

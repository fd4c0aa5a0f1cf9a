using System.Diagnostics.Metrics;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Reserve;
using RedisLocking.Server.Stores;
using RedisLocking.Server.Telemetry;

namespace RedisLocking.Server.Status;

/// <summary>
/// Measures the availability and memory usage of Redis, and logs a warning if the <see cref="MemoryLimit"/> has no effect. It sends no commands if there is
/// no limit and no listener for the gauges.
/// </summary>
internal sealed class RedisMonitor : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly StoreHealth _health;
    private readonly RedisMemory _memory;
    private readonly MemoryLimit? _limit;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Instrument[] _gauges;
    private volatile Measurement<int>[] _availability = [];
    private volatile IReadOnlyList<ServerMemory> _servers = [];

    public RedisMonitor(
        StoreHealth health, RedisMemory memory, IMeterFactory meters, TimeProvider time, ILogger<RedisMonitor> logger, MemoryLimit? limit = null,
        LockReserve? reserve = null)
    {
        _health = health;
        _memory = memory;
        _limit = limit;
        _time = time;
        _logger = logger;
        var meter = meters.Create(ServiceMetrics.MeterName);
        _gauges =
        [
            meter.CreateObservableGauge<int>(
                "redislocking.service.redis.up", () => _availability, description: "1 if Redis can renew a lease, and otherwise 0."),
            meter.CreateObservableGauge(
                "redislocking.service.redis.memory.used",
                () => MeasureEachServer(server => server.Used),
                "By",
                "The memory that a primary counts toward its maxmemory."),
            meter.CreateObservableGauge(
                "redislocking.service.redis.memory.max", () => MeasureEachServer(server => server.Max), "By", "The maxmemory of a primary."),
        ];
        meter.CreateObservableCounter(
            "redislocking.service.writes.refused", () => reserve?.RejectedCount ?? 0, "{request}", "Writes that were rejected at Store:MemoryLimit.");
    }

    /// <summary>Gets the reason why the limit reserves no memory for locks, or null if it does or if there is no limit.</summary>
    public string? Warning { get; private set; }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, _time);
        do
        {
            if (_limit is not null || _gauges.Any(gauge => gauge.Enabled))
                await MeasureAsync(stoppingToken);
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private async Task MeasureAsync(CancellationToken stoppingToken)
    {
        var healthCheck = _health.FindFaultAsync();
        _servers = await _memory.ReadAsync(stoppingToken);
        var fault = await healthCheck.WaitAsync(stoppingToken);
        _availability = [new(fault is null ? 1 : 0)];
        if (_limit is not null && _servers.Count > 0)
            UpdateWarning(_limit);
    }

    /// <summary>Updates <see cref="Warning"/> from the last memory reading, and logs the warning if it has changed.</summary>
    private void UpdateWarning(MemoryLimit limit)
    {
        var warning = _servers.Select(limit.FindWarning).FirstOrDefault(reason => reason is not null);
        if (warning is not null && warning != Warning)
            _logger.MemoryLimitIneffective(warning);
        Warning = warning;
    }

    private IEnumerable<Measurement<long>> MeasureEachServer(Func<ServerMemory, long?> getBytes)
    {
        foreach (var server in _servers)
        {
            if (getBytes(server) is { } bytes)
                yield return new Measurement<long>(bytes, new KeyValuePair<string, object?>("server.address", server.Server));
        }
    }
}

using System.Diagnostics.Metrics;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Reserve;
using RedisLocking.Server.Stores;
using RedisLocking.Server.Telemetry;

namespace RedisLocking.Server.Status;

/// <summary>
/// Measures whether Redis answers and how full it is, and warns if the <see cref="MemoryLimit"/> has no effect. Without a limit and
/// without a listener to the gauges, it sends no command.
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
    private volatile Measurement<int>[] _up = [];
    private volatile IReadOnlyList<ServerMemory> _servers = [];

    public RedisMonitor(StoreHealth health, RedisMemory memory, IMeterFactory meters, TimeProvider time, ILogger<RedisMonitor> logger, MemoryLimit? limit = null, LockReserve? reserve = null)
    {
        (_health, _memory, _limit, _time, _logger) = (health, memory, limit, time, logger);
        var meter = meters.Create(ServiceMetrics.MeterName);
        _gauges =
        [
            meter.CreateObservableGauge<int>("redislocking.service.redis.up", () => _up, description: "1 if Redis would renew a lease, and 0 if not."),
            meter.CreateObservableGauge("redislocking.service.redis.memory.used", () => OfEachServer(server => server.Used), "By", "The memory that a primary counts towards its maxmemory."),
            meter.CreateObservableGauge("redislocking.service.redis.memory.max", () => OfEachServer(server => server.Max), "By", "The maxmemory of a primary."),
        ];
        meter.CreateObservableCounter("redislocking.service.writes.refused", () => reserve?.Refused ?? 0, "{request}", "Writes that were refused at Store:MemoryLimit.");
    }

    /// <summary>Why the limit keeps no room for locks. Null if it does, or if there is none.</summary>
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

    private async Task MeasureAsync(CancellationToken stopping)
    {
        var fault = _health.FindFaultAsync();
        _servers = await _memory.ReadAsync(stopping);
        _up = [new(await fault.WaitAsync(stopping) is null ? 1 : 0)];
        if (_limit is null || _servers.Count == 0)
            return;
        var warning = _servers.Select(_limit.WhyIneffective).FirstOrDefault(why => why is not null);
        if (warning is not null && warning != Warning)
            _logger.NoReserve(warning);
        Warning = warning;
    }

    private IEnumerable<Measurement<long>> OfEachServer(Func<ServerMemory, long?> bytesOf)
    {
        foreach (var server in _servers)
        {
            if (bytesOf(server) is { } bytes)
                yield return new Measurement<long>(bytes, new KeyValuePair<string, object?>("server.address", server.Server));
        }
    }
}

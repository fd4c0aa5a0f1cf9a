using System.Diagnostics;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Outages;

/// <summary>Measures one workload through a warm-up, an outage and the recovery.</summary>
internal sealed class OutageTrial(OutageCase outage, Workload workload, FaultyRedis redis, AppProcess app, CancellationToken stop) : IDisposable
{
    private const int PaymentCount = 20;
    private const int ProbesPerSecond = 10;

    private static readonly TimeSpan MaxObservation = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    // The traffic has a separate client, so that other requests never wait for one of its connections.
    private readonly AppClient _trafficClient = new(app.Address, stop);
    private readonly AppClient _client = new(app.Address, stop);
    private readonly Stopwatch _clock = new();
    private readonly List<(string Name, double Value)> _figures = [];
    private TimeSpan _interruptedAt;
    private TimeSpan _restoredAt;

    /// <summary>Gets the seconds from the end of the outage until requests succeeded steadily, or infinity if they never did.</summary>
    public double RecoverySeconds { get; private set; } = double.PositiveInfinity;

    /// <summary>Gets the other figures that apply to the workload and the fault.</summary>
    public IReadOnlyList<(string Name, double Value)> Figures => _figures;

    private static IEnumerable<int> PaymentIds => Enumerable.Range(1, PaymentCount);

    private bool HasPayments => workload is not (Workload.Peer or Workload.Service);

    public async Task RunAsync()
    {
        await WaitForFirstSuccessAsync();

        // A cold process can't serve the full rate, and would spend the warm-up on its backlog.
        var ramp = outage.WarmUp / 2;
        _clock.Start();
        await using var traffic = new Traffic(_clock, outage.Rate, ramp, id => _trafficClient.SendOrderAsync(workload, id));
        await using var probes = new Traffic(_clock, ProbesPerSecond, TimeSpan.Zero, _ => _client.SendAsync(HttpMethod.Get, "/healthz"));
        using var leases = new HeldLeases(_client, clientRenews: workload is Workload.Service);
        await leases.AcquireAsync(ramp);
        await MeasureBaselineAsync(traffic);

        var payments = await StartPaymentsAsync();
        await MeasureOutageAsync();
        await MeasureRecoveryAsync(traffic);
        await Task.WhenAll([traffic.StopAsync(), probes.StopAsync(), .. payments]);

        var requests = GetRequestsSinceFault(traffic);
        RecordLatencies(requests, GetRequestsSinceFault(probes));
        await RecordHealthyShardsAsync(requests);
        await app.WaitUntilResponsiveAsync(_client);
        Record("peak MB", app.ReadUsage().PeakMegabytes);
        Record("log lines", app.CountLogLines());
        await RecordDuplicatesAsync(requests);
        Record("leases lost", await leases.ReleaseAndCountLostAsync());
    }

    public void Dispose()
    {
        _trafficClient.Dispose();
        _client.Dispose();
    }

    private static int CountFailed(IEnumerable<Arrival> requests) => requests.Count(request => !request.SucceededInTime);

    private async Task WaitForFirstSuccessAsync()
    {
        await app.WaitUntilResponsiveAsync(_client);

        // Negative IDs don't conflict with the traffic.
        var id = 0;
        await Eventually.BecomesTrueAsync(() => _client.SendOrderAsync(workload, --id), "the first request succeeds");
    }

    private async Task MeasureBaselineAsync(Traffic traffic)
    {
        var duration = outage.WarmUp / 4;
        await DelayUntilAsync(outage.WarmUp - duration);
        var start = app.ReadUsage();
        await Task.Delay(duration, stop);
        Record("CPU % before", app.ReadUsage().GetCpuPercentSince(start));

        // Newer requests can still succeed in time.
        var end = _clock.Elapsed - Arrival.MaxLatency;
        Record("failed before", CountFailed(traffic.Requests.Where(request => request.DueAt >= end - duration && request.DueAt < end)));
    }

    private async Task<Task[]> StartPaymentsAsync()
    {
        if (!HasPayments)
            return [];

        Task[] payments = [.. PaymentIds.Select(id => _client.PostAsync(OutageApp.Payments, id))];
        await Eventually.BecomesTrueAsync(
            async () => (await _client.ReadRunCountsAsync(OutageApp.Payments)).Count == PaymentCount, "all payments start before the fault");
        return payments;
    }

    private async Task MeasureOutageAsync()
    {
        var start = app.ReadUsage();
        _interruptedAt = _clock.Elapsed;
        await redis.InterruptAsync();

        // The signal isn't awaited, because a slow application must not prolong the outage. If it's lost, the payments are reported as unresolved.
        if (HasPayments)
            _ = _client.SendAsync(HttpMethod.Post, OutageApp.Payments + "/complete");

        var untilRestore = outage.Downtime - redis.RestoreDuration;
        await DelayUntilAsync(_interruptedAt + (untilRestore * 2 / 3));
        var lastThird = app.ReadUsage();
        await DelayUntilAsync(_interruptedAt + untilRestore);
        var end = app.ReadUsage();
        await redis.RestoreAsync();
        _restoredAt = _clock.Elapsed;

        Record("downtime s", (_restoredAt - _interruptedAt).TotalSeconds);
        Record("CPU % during", end.GetCpuPercentSince(start));
        Record("MB before", start.PeakMegabytes);
        Record("late growth MB", end.PeakMegabytes - lastThird.PeakMegabytes);
    }

    private async Task MeasureRecoveryAsync(Traffic traffic)
    {
        while (_clock.Elapsed < _restoredAt + MaxObservation)
        {
            await Task.Delay(PollInterval, stop);

            // Measuring from the last request instead of the clock keeps a stalled generator from looking like a period without failures.
            var end = traffic.Requests.Last().DueAt - Arrival.MaxLatency;
            var failures = traffic.Requests.Where(request => request.DueAt < end && !request.SucceededInTime);
            var steadySince = failures.Select(request => request.DueAt).Append(_restoredAt).Max();
            if (end - steadySince >= outage.SteadyPeriod)
            {
                RecoverySeconds = (steadySince - _restoredAt).TotalSeconds;
                return;
            }
        }
    }

    private void RecordLatencies(Arrival[] requests, Arrival[] probes)
    {
        Record("failed", CountFailed(requests));
        Record("generator lag s", requests.Max(request => request.Lag).TotalSeconds);
        Record("no lock, longest s", probes.Max(probe => probe.Latency).TotalSeconds);
        Record("no lock, failed", CountFailed(probes));
    }

    private async Task RecordHealthyShardsAsync(Arrival[] requests)
    {
        // The library hashes idempotency keys, so the order's name doesn't determine the shard.
        if (workload is Workload.Idempotent)
            return;

        var unaffected = await redis.FindUnaffectedAsync(requests);
        if (unaffected.Length == 0)
            return;

        Record("healthy shards, longest s", unaffected.Max(request => request.Latency).TotalSeconds);
        Record("healthy shards, failed", CountFailed(unaffected));
    }

    private async Task RecordDuplicatesAsync(Arrival[] requests)
    {
        if (!HasPayments)
            return;

        var payments = await DuplicateCheck.RunAsync(_client, OutageApp.Payments, PaymentIds);
        Record("payments twice", payments.RanTwice);
        var unresolved = payments.Unresolved;
        if (workload is Workload.Idempotent)
        {
            var orders = await DuplicateCheck.RunAsync(_client, OutageApp.Orders, requests.Select(request => request.Id));
            Record("traffic twice", orders.RanTwice);
            unresolved += orders.Unresolved;
        }

        Record("unresolved", unresolved);
    }

    // Includes the requests that were pending when the fault occurred.
    private Arrival[] GetRequestsSinceFault(Traffic traffic) => [.. traffic.Requests.Where(request => request.DueAt + request.Latency >= _interruptedAt)];

    private Task DelayUntilAsync(TimeSpan time)
    {
        var remaining = time - _clock.Elapsed;
        return remaining > TimeSpan.Zero ? Task.Delay(remaining, stop) : Task.CompletedTask;
    }

    private void Record(string name, double value) => _figures.Add((name, value));
}

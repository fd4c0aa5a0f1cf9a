using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Requests;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>
/// Measures the overhead that a lock or an idempotency key adds to a request. Each request is a POST with a new key. A round consists of many
/// short turns, because the time that the machine needs to wake a thread varies from second to second.
/// </summary>
internal sealed class RequestScenario : IScenario
{
    private const int TurnsInRound = 5;

    private static readonly int[] DefaultWorkers = [1, 64];

    public string Name => "request";

    public string Summary => "overhead of a lock or an idempotency key per ASP.NET Core request";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(200);

    public IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        var local = RunAsync(run, run.Endpoint, titlePrefix: "");
        return run.Network is null ? local : local.Concat(RunAsync(run, run.Network.Endpoint, titlePrefix: "network, "));
    }

    private async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run, string server, string titlePrefix)
    {
        await using var redis = await RedisClient.OpenAsync(server);
        await using var app = await RequestApp.StartAsync(redis, run.KeyPrefix);
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };

        foreach (var (title, workers) in GetCases(run, titlePrefix))
            yield return await MeasureAsync(run, http, title, workers, RequestApp.MinimalApis);

        // IdempotentAPI blocks a thread for each release. Add threads, so that the results don't reflect thread pool starvation.
        ThreadPool.GetMinThreads(out var minWorkerThreads, out var minIoThreads);
        foreach (var (title, workers) in GetCases(run, "controller, " + titlePrefix))
        {
            ThreadPool.SetMinThreads(minWorkerThreads + workers, minIoThreads);
            yield return await MeasureAsync(run, http, title, workers, RequestApp.Actions);
        }

        ThreadPool.SetMinThreads(minWorkerThreads, minIoThreads);

        // The distance to Redis doesn't affect allocations.
        var hasAddedLatency = server != run.Endpoint;
        if (hasAddedLatency)
            yield break;

        await foreach (var measurement in Uploads.MeasureAsync(Name, http, run))
            yield return measurement;
    }

    private static IEnumerable<(string Title, int Workers)> GetCases(BenchmarkRun run, string titlePrefix) =>
        from workers in run.Options.Workers ?? DefaultWorkers
        let title = titlePrefix + (workers == 1 ? "1 client" : $"{workers} clients")
        where run.Options.IncludesCase(title)
        select (title, workers);

    private async Task<Measurement> MeasureAsync(BenchmarkRun run, HttpClient http, string title, int workers, (string Path, string Title)[] endpoints)
    {
        var turnDuration = run.GetTurnDuration(seconds: 0.2, quickSeconds: 0.05);
        var rounds = await run.AlternateAsync(TurnsInRound, [.. endpoints.Select(endpoint => CreateTurn(endpoint.Path))]);
        return Compare(title, [.. endpoints.Select(endpoint => endpoint.Title)], rounds);

        Func<Task<TurnResult>> CreateTurn(string path) =>
            () => RunTurnAsync(workers, turnDuration, worker => PostAsync(http, $"{path}/{worker}"), run.Stop);
    }

    private static async Task PostAsync(HttpClient http, string address)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, address) { Headers = { { "Idempotency-Key", Guid.NewGuid().ToString() } } };
        using var response = await http.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }

    private Measurement Compare(string title, string[] endpoints, IReadOnlyList<TurnResult>[] rounds)
    {
        var measurement = new Measurement(Name, title, "µs");
        var baseline = rounds[Array.IndexOf(endpoints, RequestApp.BaselineTitle)];
        foreach (var (endpoint, turns) in endpoints.Zip(rounds))
        {
            measurement.Add(
                endpoint,
                turns.Select(turn => turn.LatencyUs),
                ("added µs", GetOverhead(turns, turn => turn.LatencyUs)),
                ("added CPU µs", GetOverhead(turns, turn => turn.CpuUs)),
                ("added bytes", GetOverhead(turns, turn => turn.Bytes)));
        }

        return measurement;

        double GetOverhead(IReadOnlyList<TurnResult> turns, Func<TurnResult, double> selector) =>
            turns.Zip(baseline, (with, without) => selector(with) - selector(without)).Median();
    }

    private static async Task<TurnResult> RunTurnAsync(int workers, TimeSpan length, Func<int, Task> send, CancellationToken stop)
    {
        var latencies = new LatencyHistogram();
        var cpuBefore = Environment.CpuUsage.TotalTime;
        var load = await Load.RunAsync(workers, length, WorkAsync, stop);
        var cpu = Environment.CpuUsage.TotalTime - cpuBefore;
        return new TurnResult(latencies.GetPercentileMicroseconds(0.5), cpu.TotalMicroseconds / latencies.Count, load.BytesEach);

        async Task<long> WorkAsync(int worker, TurnClock clock)
        {
            var requests = 0L;
            while (clock.IsRunning)
            {
                var sent = Stopwatch.GetTimestamp();
                await send(worker);
                var latency = Stopwatch.GetTimestamp() - sent;
                requests++;

                // The workers share the histogram, because one for each worker would count toward the bytes of the requests.
                lock (latencies)
                    latencies.Add(latency);
            }

            return requests;
        }
    }

    private sealed record TurnResult(double LatencyUs, double CpuUs, double Bytes);
}

using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>
/// What a lock adds to a request: the same endpoint on Kestrel over loopback, with a lock, without, with nothing but two round trips
/// (PING), and with the two commands that a lock is at least (SET NX PX, compare-and-delete), without a token. An idempotent request is a POST with a new key. The answer is
/// JSON, which ASP.NET Core sends in chunks. A round is many short turns: how fast this machine wakes a
/// thread changes by the second, and must meet all alike.
/// </summary>
internal sealed class RequestScenario : IScenario
{
    private const int TurnsInRound = 5;

    private static readonly int[] UsualWorkers = [1, 64];

    private static readonly IResult Answer = Results.Json("done");

    private const string WithoutLock = "freely", Idempotent = "once";

    private static readonly (string Path, string Title)[] Endpoints =
        [("locked", "with a lock"), (Idempotent, "idempotent"), (WithoutLock, "without"), ("pinged", "with two PINGs"), ("by-raw", "with the raw commands")];

    public string Name => "request";

    public string Summary => "what a lock adds to a request of ASP.NET Core";

    public TimeSpan Takes => TimeSpan.FromSeconds(55);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        await using var locks = redis.Provide(run.KeyPrefix);
        await using var app = await StartAsync(locks, redis, await RawLock.LoadAsync(redis), run.KeyPrefix);
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };

        var turn = run.Turn(seconds: 0.2, quickSeconds: 0.05);
        foreach (var workers in run.Options.Workers ?? UsualWorkers)
        {
            var rounds = await run.AlternateAsync(
                TurnsInRound, [.. Endpoints.Select(endpoint => (Func<Task<TurnResult>>)(() => TurnAsync(workers, turn, worker => SendAsync(endpoint.Path, worker), run.Stop)))]);
            yield return Compare(workers == 1 ? "1 client" : $"{workers} clients", rounds);
        }

        Task SendAsync(string path, int worker) => path == Idempotent ? PostAsync(http, $"{path}/{worker}") : http.GetStringAsync($"{path}/{worker}");
    }

    private static async Task PostAsync(HttpClient http, string address)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, address) { Headers = { { "Idempotency-Key", Guid.NewGuid().ToString() } } };
        using var response = await http.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }

    private Measurement Compare(string title, IReadOnlyList<TurnResult>[] rounds)
    {
        var measurement = new Measurement(Name, title, "µs");
        var free = rounds[Array.FindIndex(Endpoints, endpoint => endpoint.Path == WithoutLock)];
        foreach (var (endpoint, turns) in Endpoints.Zip(rounds))
        {
            measurement.Add(
                endpoint.Title,
                turns.Select(turn => turn.LatencyUs),
                ("added µs", Added(turns, turn => turn.LatencyUs)),
                ("added CPU µs", Added(turns, turn => turn.CpuUs)),
                ("bytes", turns.Median(turn => turn.Bytes)));
        }

        return measurement;

        double Added(IReadOnlyList<TurnResult> turns, Func<TurnResult, double> of) => turns.Zip(free, (with, without) => of(with) - of(without)).Median();
    }

    private static async Task<TurnResult> TurnAsync(int workers, TimeSpan length, Func<int, Task> send, CancellationToken stop)
    {
        var latencies = new LatencyHistogram();
        var cpuBefore = Environment.CpuUsage.TotalTime;
        var load = await Load.RunAsync(workers, length, WorkAsync, stop);
        var cpu = Environment.CpuUsage.TotalTime - cpuBefore;
        return new TurnResult(latencies.Microseconds(0.5), cpu.TotalMicroseconds / latencies.Count, load.BytesEach);

        async Task<long> WorkAsync(int worker, TurnClock clock)
        {
            var mine = new LatencyHistogram();
            while (clock.IsRunning)
            {
                var sent = Stopwatch.GetTimestamp();
                await send(worker);
                mine.Add(Stopwatch.GetTimestamp() - sent);
            }

            lock (latencies)
                latencies.Add(mine);
            return mine.Count;
        }
    }

    private static async Task<WebApplication> StartAsync(RedisLockProvider locks, RedisClient redis, RawLock raw, string keyPrefix)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<ILockProvider>(locks).AddSingleton(locks.Answers);
        builder.Services.AddIdempotency();
        var app = builder.Build();
        app.UseIdempotency();
        app.UseLocking();
        Map(app, redis, raw, keyPrefix);
        await app.StartAsync();
        return app;
    }

    // All of the same shape: what is compared is the lock, not a placeholder of the route.
    private static void Map(WebApplication app, RedisClient redis, RawLock raw, string keyPrefix)
    {
        app.MapGet("/freely/{id}", () => Answer);
        app.MapGet("/pinged/{id}", async () =>
        {
            await redis.Database.PingAsync();
            await redis.Database.PingAsync();
            return Answer;
        });
        app.MapGet("/by-raw/{id}", async (string id) =>
        {
            var (key, leaseId) = ((RedisKey)$"{keyPrefix}:raw:{{request:{id}}}", raw.NextId());
            if (await raw.TakeAsync(key, leaseId))
                await raw.ReleaseAsync(key, leaseId);
            return Answer;
        });
        app.MapGet("/locked/{id}", () => Answer).RequireLock("request:{id}");
        app.MapPost($"/{Idempotent}/{{id}}", () => Answer).RequireIdempotency(new IdempotencyPolicy { KeepFor = TimeSpan.FromSeconds(10) });
    }

    private sealed record TurnResult(double LatencyUs, double CpuUs, double Bytes);
}

using System.Diagnostics;
using System.Net;
using RedisLocking.Benchmarks.Outages;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Bursts;

/// <summary>Measures one application through a burst and its recovery.</summary>
internal sealed class BurstTrial(BurstCase burst, RedisServer redis, AppProcess app, CancellationToken stop) : IDisposable
{
    private const int OpenConnections = 120;

    // A release that has timed out is retried in the background.
    private static readonly TimeSpan CleanupTime = TimeSpan.FromSeconds(1);

    private readonly AppClient _client = new(app.Address, stop) { Timeout = TimeSpan.FromSeconds(30) };

    // Negative IDs don't conflict with the traffic.
    private int _lastProbeId;

    /// <summary>Returns the number of users that were served, and the other figures.</summary>
    public async Task<(int Served, (string Name, double Value)[] Figures)> RunAsync()
    {
        await app.WaitUntilResponsiveAsync(_client);
        if (!burst.IsCold)
            await WarmUpAsync();

        var clock = Stopwatch.StartNew();
        await using var traffic = new Traffic(clock, burst.Rate, ramp: TimeSpan.Zero, SignUpAsync, burst.UserCount);
        await Task.Delay(burst.Duration * 2 / 3, stop);
        var lastThird = app.ReadUsage();
        await traffic.Sending;
        var end = app.ReadUsage();
        await traffic.StopAsync();
        await WaitForFastSignUpAsync();
        var recovery = clock.Elapsed - burst.Duration;
        await Task.Delay(CleanupTime, stop);

        var served = traffic.Requests.Count(request => request.Completion.Result.Succeeded);
        var rows = await _client.ReadRunCountsAsync(SignUpApp.Users);
        (string, double)[] figures =
        [
            ("failed", burst.UserCount - served),
            ("longest s", traffic.Requests.Max(request => request.Latency).TotalSeconds),
            ("recovery s", recovery.TotalSeconds),
            ("duplicate rows", rows.Values.Sum() - rows.Count),
            ("locks left", await CountLocksAsync()),
            ("peak MB", app.ReadUsage().PeakMegabytes),
            ("late growth MB", end.PeakMegabytes - lastThird.PeakMegabytes),
        ];
        return (served, figures);
    }

    public void Dispose() => _client.Dispose();

    // The slow requests overlap, which opens connections as a load balancer would have done.
    private async Task WarmUpAsync()
    {
        await WaitForFastSignUpAsync();
        await Task.WhenAll(Enumerable.Range(0, OpenConnections).Select(_ => _client.SendAsync(HttpMethod.Get, SignUpApp.SlowRoute)));
    }

    private Task WaitForFastSignUpAsync() => Eventually.BecomesTrueAsync(
        async () =>
        {
            _lastProbeId--;
            var clock = Stopwatch.StartNew();
            var status = await ClickAsync(_lastProbeId);
            return status == HttpStatusCode.OK && clock.Elapsed <= Arrival.MaxLatency;
        },
        "a sign-up succeeds within a second",
        TestTimeouts.LongOperation);

    // A user is served if one click succeeds, and the others succeed or conflict with it.
    private async Task<bool> SignUpAsync(int id)
    {
        var statuses = await Task.WhenAll(Enumerable.Range(0, burst.Clicks).Select(_ => ClickAsync(id)));
        return statuses.Contains(HttpStatusCode.OK) && statuses.All(status => status is HttpStatusCode.OK or HttpStatusCode.Conflict);
    }

    private async Task<HttpStatusCode?> ClickAsync(int id)
    {
        using var response = await _client.TrySendAsync(HttpMethod.Post, $"{SignUpApp.Users}/{id}", idempotencyKey: $"user-{id}");
        return response?.StatusCode;
    }

    private async Task<int> CountLocksAsync()
    {
        var libraryLocks = await redis.CliAsync("KEYS", "locks:{*}");
        var peerLocks = await redis.CliAsync("KEYS", "register:*");
        return libraryLocks.Texts.Concat(peerLocks.Texts).Count();
    }
}

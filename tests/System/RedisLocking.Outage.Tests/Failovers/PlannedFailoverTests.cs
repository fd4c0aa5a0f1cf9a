using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Builder;
using RedisLocking.Outage.Tests.Oracle;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Failovers;

/// <summary>Sends payments to two application instances while a Redis primary and its replica swap their roles behind one address.</summary>
/// <remarks>
/// By default, the test runs two failovers, with timeouts that suit a busy machine. <c>PLANNED_FAILOVERS</c> specifies another number, and selects
/// the default settings.
/// </remarks>
[Tier.System]
public sealed class PlannedFailoverTests(ITestOutputHelper output)
{
    private const int ClientCount = 16;

    private static readonly string? FailoverCountSetting = Environment.GetEnvironmentVariable("PLANNED_FAILOVERS");

    // Clients time out and retry while there's no primary.
    private static readonly TimeSpan TimeWithoutPrimary = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(4);

    private readonly ConcurrentDictionary<Guid, int> _chargeCounts = new();
    private int _paymentCount;
    private int _retryCount;

    [Fact]
    public async Task Idempotent_handler_runs_once_per_key_during_planned_failovers()
    {
        var failoverCount = int.Parse(FailoverCountSetting ?? "2", CultureInfo.InvariantCulture);
        await using var redis = await SingleEndpointRedis.StartAsync();
        await using var first = await StartInstanceAsync(redis);
        await using var second = await StartInstanceAsync(redis);
        using var stop = new CancellationTokenSource();
        var clients = Task.WhenAll(Enumerable.Range(0, ClientCount).Select(_ => RunClientAsync([first.Urls.First(), second.Urls.First()], stop.Token)));

        try
        {
            RedisServer[] servers = [redis.InitialPrimary, redis.InitialReplica];
            for (var round = 0; round < failoverCount; round++)
            {
                await WaitForPaymentsAsync();
                await FailOverAsync(redis.Proxy, primary: servers[round % 2], replica: servers[(round + 1) % 2], dropsConnections: round % 2 == 1);
            }

            await WaitForPaymentsAsync();
        }
        finally
        {
            await stop.CancelAsync();
            await clients.WaitAsync(TestTimeouts.LongOperation);
        }

        output.WriteLine($"{failoverCount} failovers, {_paymentCount} payments, {_retryCount} retries.");
        _chargeCounts.Where(payment => payment.Value != 1).ShouldBeEmpty();
        _chargeCounts.Count.ShouldBe(_paymentCount);
        _retryCount.ShouldBePositive();
    }

    private static async Task FailOverAsync(TcpProxy address, RedisServer primary, RedisServer replica, bool dropsConnections)
    {
        // FAILOVER pauses writes until the replica has all of them, so no data is lost.
        await primary.CliAsync("FAILOVER");
        await Eventually.BecomesTrueAsync(() => replica.HasRoleAsync("master"), "the replica is promoted");
        await Task.Delay(TimeWithoutPrimary);
        address.ServerPort = replica.Port;
        if (dropsConnections)
            address.DropConnections();
        await SingleEndpointRedis.FollowAsync(replica: primary, primary: replica);
    }

    private async Task<WebApplication> StartInstanceAsync(SingleEndpointRedis redis)
    {
        var settings = new TrialSettings(redis.Proxy.Endpoint, KeyPrefix: "locks", HasLongDeadline: false, HasLongLeases: FailoverCountSetting is null);
        var app = Applications.CreateBuilder(settings).Build();
        app.MapPost("/payments/{id}", [Idempotent] async (Guid id) =>
        {
            _chargeCounts.AddOrUpdate(id, 1, (_, count) => count + 1);
            await Task.Delay(100);
            return $"paid {id}";
        });
        await app.StartAsync();
        return app;
    }

    private Task WaitForPaymentsAsync()
    {
        var target = Volatile.Read(ref _paymentCount) + (10 * ClientCount);
        return Eventually.BecomesTrueAsync(() => Volatile.Read(ref _paymentCount) >= target, "payments succeed", TestTimeouts.LongOperation);
    }

    private async Task RunClientAsync(string[] instances, CancellationToken stop)
    {
        using var http = new HttpClient { Timeout = ClientTimeout };
        while (!stop.IsCancellationRequested)
        {
            // Send each payment to both instances, so that every response that wasn't stored causes a second charge.
            var id = Guid.NewGuid();
            Array.Reverse(instances);
            foreach (var instance in instances)
                await Eventually.BecomesTrueAsync(() => TryPayAsync(http, instance, id), "the payment succeeds", TestTimeouts.LongOperation);
            Interlocked.Increment(ref _paymentCount);
        }
    }

    private async Task<bool> TryPayAsync(HttpClient http, string instance, Guid id)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{instance}/payments/{id}") { Headers = { { "Idempotency-Key", id.ToString() } } };
        try
        {
            using var response = await http.SendAsync(request);
            if (response.StatusCode is not (HttpStatusCode.ServiceUnavailable or HttpStatusCode.Conflict))
            {
                (await response.Content.ReadAsStringAsync()).ShouldBe($"paid {id}");
                return true;
            }
        }
        catch (TaskCanceledException)
        {
            // The request has timed out.
        }

        Interlocked.Increment(ref _retryCount);
        return false;
    }
}

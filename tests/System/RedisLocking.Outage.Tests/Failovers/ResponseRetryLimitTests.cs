using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Outage.Tests.Oracle;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Failovers;

/// <summary>Verifies each limit of the retries for an idempotent response. The other limits are an hour.</summary>
[Tier.System]
public sealed class ResponseRetryLimitTests : DedicatedRedisTestBase
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private int _runCount;

    [Fact]
    public Task Response_is_sent_after_MaxOutage_and_is_replayed_if_Redis_then_recovers() =>
        ShouldRespondAsync(ttl: Hour, maxOutage: TimeSpan.FromSeconds(8), _ => RejectWritesAsync(), async http =>
        {
            await Server.CliAsync("CONFIG", "SET", "min-replicas-to-write", "0");

            using var replay = await http.PostAsync("/payments", content: null).WithTestTimeout();

            (await replay.Content.ReadAsStringAsync()).ShouldBe("paid");
            _runCount.ShouldBe(1);
            (await IsResponseStoredAsync()).ShouldBeTrue();
            await Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("KEYS", "locks:{*}")).Items.Count == 0, "the key's lock is released");
        });

    [Fact]
    public Task Response_is_stored_if_Redis_recovers_after_the_lease_has_expired() =>
        ShouldRespondAsync(ttl: TimeSpan.FromSeconds(3), maxOutage: TimeSpan.FromSeconds(8), _ => RejectWritesAsync(), async _ =>
        {
            await Server.CliAsync("CONFIG", "SET", "min-replicas-to-write", "0");

            await Eventually.BecomesTrueAsync(IsResponseStoredAsync, "the response is stored");
        });

    [Fact]
    public Task Response_is_sent_without_being_stored_when_MaxHold_is_reached() =>
        ShouldRespondAsync(ttl: Hour, maxOutage: Hour, _ => RejectWritesAsync(), maxHold: TimeSpan.FromSeconds(10));

    [Fact]
    public Task Response_is_sent_without_being_stored_if_Redis_denies_the_write() =>
        ShouldRespondAsync(ttl: Hour, maxOutage: Hour, _ => Server.CliAsync("ACL", "SETUSER", "default", "-hmset"));

    [Fact]
    public async Task Response_is_sent_without_being_stored_when_the_provider_is_disposed()
    {
        var disposal = Task.CompletedTask;
        await ShouldRespondAsync(ttl: Hour, maxOutage: Hour, async locks =>
        {
            await RejectWritesAsync();
            disposal = DisposeDuringRetriesAsync(locks);
        });
        await disposal;
    }

    private async Task DisposeDuringRetriesAsync(ILockProvider locks)
    {
        await Eventually.BecomesTrueAsync(
            async () => (await Server.CliAsync("INFO", "errorstats")).Text!.Contains("NOREPLICAS", StringComparison.Ordinal), "a write was rejected");
        await ((IAsyncDisposable)locks).DisposeAsync();
    }

    private async Task<bool> IsResponseStoredAsync()
    {
        foreach (var key in (await Server.CliAsync("KEYS", "*")).Texts.OfType<string>())
        {
            var isHash = (await Server.CliAsync("TYPE", key)).Text == "hash";
            if (isHash && (await Server.CliAsync("HEXISTS", key, "answer")).Number == 1)
                return true;
        }

        return false;
    }

    private async Task RejectWritesAsync() => await Server.CliAsync("CONFIG", "SET", "min-replicas-to-write", "1");

    private async Task ShouldRespondAsync(
        TimeSpan ttl, TimeSpan maxOutage, Func<ILockProvider, Task> injectFault, Func<HttpClient, Task>? afterResponse = null, TimeSpan? maxHold = null)
    {
        var builder = Applications.CreateBuilder(new TrialSettings(Server.Endpoint, KeyPrefix: "locks", HasLongDeadline: false, HasLongLeases: false));
        builder.Services.Configure<RedisLockOptions>(options =>
        {
            options.Ttl = ttl;
            options.MaxOutage = maxOutage;
            options.MaxHold = maxHold;
        });
        await using var app = builder.Build();
        app.MapPost("/warm-up", [Locked("warm-up")] () => "ready");
        app.MapPost("/payments", [Idempotent] async (ILockProvider locks) =>
        {
            Interlocked.Increment(ref _runCount);
            await injectFault(locks);
            return "paid";
        });
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.First()), DefaultRequestHeaders = { { "Idempotency-Key", "payment-1" } } };
        await Eventually.BecomesTrueAsync(async () => (await http.PostAsync("/warm-up", content: null)).IsSuccessStatusCode, "Redis is connected");

        using var response = await http.PostAsync("/payments", content: null).WithTestTimeout();

        (await response.Content.ReadAsStringAsync()).ShouldBe("paid");
        (await IsResponseStoredAsync()).ShouldBeFalse();
        if (afterResponse is not null)
            await afterResponse(http);
    }
}

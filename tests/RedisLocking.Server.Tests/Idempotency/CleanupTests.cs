using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Idempotency;

/// <summary>Tests that an instance that loses Redis during a request completes the cleanup when Redis recovers.</summary>
[Tier.System]
public sealed class CleanupTests : DedicatedRedisTestBase
{
    private static readonly object LongTtl = new { ttl = "10m" };
    private static readonly (string, string) Key = ("Idempotency-Key", "first");

    private readonly RecordedLog _log = new(LogLevel.Information);
    private TcpProxy _network = null!;
    private TestService _interrupted = null!;
    private TestService _other = null!;

    private InterruptedRecords Records => (InterruptedRecords)_interrupted.Services.GetRequiredService<IIdempotencyRecords>();

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _other = DisposeAfterTest(await TestService.StartAsync([$"Redis:ConnectionString={Server.ConnectionString}", .. TestService.LongDeadlines]));
        _interrupted = await TestService.StartAsync(
            "Development",
            [$"Redis:ConnectionString={_network.Endpoint}", TestService.ShortDeadline],
            services => services
                .AddSingleton<ILoggerFactory>(_log)
                .AddSingleton<IIdempotencyRecords>(provider => new InterruptedRecords(ActivatorUtilities.CreateInstance<RedisIdempotencyRecords>(provider))));
        await Eventually.BecomesTrueAsync(async () => (await _interrupted.Http.GetAsync("/readyz")).Status == HttpStatusCode.OK, "the instance is connected");
    }

    public override async ValueTask DisposeAsync()
    {
        await _interrupted.DisposeAsync();
        await base.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public async Task Unrecorded_acquisition_is_released_and_its_request_can_be_retried()
    {
        Records.OnFinish = _ => DisconnectRedisAsync();

        (await _interrupted.Http.PostAsync("/v1/locks/a", LongTtl, Key)).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        _log.Count("released").ShouldBe(0);
        RestoreRedis();

        await Eventually.BecomesTrueAsync(
            async () => (await _other.Http.PostAsync("/v1/locks/a", LongTtl, Key)).Status == HttpStatusCode.Created, "the retry acquires the lock");
    }

    [Fact]
    public async Task Acquisition_already_returned_to_a_retry_is_not_released()
    {
        Records.OnFinish = async write =>
        {
            await write();
            await DisconnectRedisAsync();
        };
        (await _interrupted.Http.PostAsync("/v1/locks/a", LongTtl, Key)).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        var acquired = await _other.Http.PostAsync("/v1/locks/a", LongTtl, Key);

        RestoreRedis();
        await Eventually.BecomesTrueAsync(() => _log.Count("unconfirmed acquisition of lock 'a' has completed") == 1, "the cleanup has completed");
        await _interrupted.StopAsync();

        (await _other.Http.PutAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Request_that_failed_while_waiting_can_be_retried_after_the_outage()
    {
        var held = await _other.Http.PostAsync("/v1/locks/a", LongTtl);
        var body = new { wait = "2s" };
        var waiting = _interrupted.Http.PostAsync("/v1/locks/a", body, Key);
        await Eventually.BecomesTrueAsync(
            async () => waiting.IsCompleted || (await _other.Http.GetAsync("/v1/locks/a"))["waiters"] == "1", "the request waits");
        Records.IsUnavailable = true;
        await waiting;

        await _other.Http.DeleteAsync(held.Lease);
        Records.IsUnavailable = false;

        // Without the cleanup, the record would expire after 32 seconds.
        await Eventually.BecomesTrueAsync(
            async () => (await _other.Http.PostAsync("/v1/locks/a", body, Key)).Status == HttpStatusCode.Created,
            "the retry succeeds", TimeSpan.FromSeconds(25));
    }

    [Fact]
    public async Task Failed_release_is_retried_in_the_background()
    {
        var acquired = await _other.Http.PostAsync("/v1/locks/a", LongTtl);
        await DisconnectRedisAsync();

        (await _interrupted.Http.DeleteAsync(acquired.Lease, Key)).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        RestoreRedis();

        await Eventually.BecomesTrueAsync(async () => (await _other.Http.GetAsync(acquired.Lease)).Status == HttpStatusCode.Gone, "the lease is released");
        await Eventually.BecomesTrueAsync(() => _log.Count("The release of lock 'a' has completed") == 1, "the release is logged");
    }

    [Fact]
    public async Task Retried_releases_of_one_lease_share_one_cleanup()
    {
        var acquired = await _other.Http.PostAsync("/v1/locks/a", LongTtl);
        await DisconnectRedisAsync();

        var responses = await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => _interrupted.Http.DeleteAsync(acquired.Lease, Key)));

        responses.ShouldAllBe(response => response.Status == HttpStatusCode.ServiceUnavailable);
        _log.Count("The release of lock 'a' failed").ShouldBe(1);
        RestoreRedis();
        await Eventually.BecomesTrueAsync(async () => (await _other.Http.GetAsync(acquired.Lease)).Status == HttpStatusCode.Gone, "the lease is released");
    }

    private async Task DisconnectRedisAsync()
    {
        Records.IsUnavailable = true;
        await _network.RefuseConnectionsAsync();
        _network.DropConnections();
    }

    private void RestoreRedis()
    {
        _network.AcceptConnections();
        Records.IsUnavailable = false;
    }
}

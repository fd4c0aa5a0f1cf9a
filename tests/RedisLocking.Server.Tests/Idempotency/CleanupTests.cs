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
    private static readonly object Long = new { ttl = "10m" };
    private static readonly (string, string) Key = ("Idempotency-Key", "first");

    private readonly RecordedLog _log = new(LogLevel.Information);
    private TcpProxy _network = null!;
    private TestService _cut = null!, _other = null!;

    private InterruptedRecords Records => (InterruptedRecords)_cut.Services.GetRequiredService<IIdempotencyRecords>();

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _other = DisposeAfterTest(await TestService.StartAsync([$"Redis:ConnectionString={Server.ConnectionString}", .. TestService.LongDeadlines]));
        _cut = await TestService.StartAsync("Development", [$"Redis:ConnectionString={_network.Endpoint}", TestService.ShortDeadline], services => services
            .AddSingleton<ILoggerFactory>(_log)
            .AddSingleton<IIdempotencyRecords>(provider => new InterruptedRecords(ActivatorUtilities.CreateInstance<RedisIdempotencyRecords>(provider))));
        await Eventually.BecomesTrueAsync(async () => (await _cut.Http.GetAsync("/readyz")).Status == HttpStatusCode.OK, "the replica is connected");
    }

    public override async ValueTask DisposeAsync()
    {
        await _cut.DisposeAsync();
        await base.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public async Task A_grant_that_was_not_recorded_is_released_and_its_request_can_be_repeated()
    {
        Records.OnFinish = _ => LoseRedisAsync();

        (await _cut.Http.PostAsync("/v1/locks/a", Long, Key)).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        _log.Count("released").ShouldBe(0);
        RestoreRedis();

        await Eventually.BecomesTrueAsync(
            async () => (await _other.Http.PostAsync("/v1/locks/a", Long, Key)).Status == HttpStatusCode.Created, "the repeated request is granted");
    }

    [Fact]
    public async Task A_grant_that_a_repeated_request_has_got_meanwhile_is_not_released()
    {
        Records.OnFinish = async write =>
        {
            await write();
            await LoseRedisAsync();
        };
        (await _cut.Http.PostAsync("/v1/locks/a", Long, Key)).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        var granted = await _other.Http.PostAsync("/v1/locks/a", Long, Key);

        RestoreRedis();
        await Eventually.BecomesTrueAsync(() => _log.Count("unconfirmed acquisition of lock 'a' has completed") == 1, "the replica has settled the grant");
        await _cut.StopAsync();

        (await _other.Http.PutAsync(granted.Lease)).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task A_request_that_failed_while_it_waited_is_not_in_progress_after_the_outage()
    {
        var held = await _other.Http.PostAsync("/v1/locks/a", Long);
        var terms = new { wait = "2s" };
        var waiting = _cut.Http.PostAsync("/v1/locks/a", terms, Key);
        await Eventually.BecomesTrueAsync(
            async () => waiting.IsCompleted || (await _other.Http.GetAsync("/v1/locks/a"))["waiters"] == "1", "the request waits");
        Records.IsAway = true;
        await waiting;

        await _other.Http.DeleteAsync(held.Lease);
        Records.IsAway = false;

        // Without the cleanup, the record would expire after 32 seconds.
        await Eventually.BecomesTrueAsync(
            async () => (await _other.Http.PostAsync("/v1/locks/a", terms, Key)).Status == HttpStatusCode.Created, "it is granted", TimeSpan.FromSeconds(25));
    }

    [Fact]
    public async Task A_release_that_failed_goes_on_without_its_client()
    {
        var granted = await _other.Http.PostAsync("/v1/locks/a", Long);
        await LoseRedisAsync();

        (await _cut.Http.DeleteAsync(granted.Lease, Key)).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        RestoreRedis();

        await Eventually.BecomesTrueAsync(async () => (await _other.Http.GetAsync(granted.Lease)).Status == HttpStatusCode.Gone, "the lease is released");
        await Eventually.BecomesTrueAsync(() => _log.Count("The release of lock 'a' has completed") == 1, "the release is logged");
    }

    [Fact]
    public async Task Retried_releases_of_one_lease_share_one_cleanup()
    {
        var acquired = await _other.Http.PostAsync("/v1/locks/a", Long);
        await LoseRedisAsync();

        var responses = await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => _cut.Http.DeleteAsync(acquired.Lease, Key)));

        responses.ShouldAllBe(response => response.Status == HttpStatusCode.ServiceUnavailable);
        _log.Count("The release of lock 'a' failed").ShouldBe(1);
        RestoreRedis();
        await Eventually.BecomesTrueAsync(async () => (await _other.Http.GetAsync(acquired.Lease)).Status == HttpStatusCode.Gone, "the lease is released");
    }

    private async Task LoseRedisAsync()
    {
        Records.IsAway = true;
        await _network.RefuseConnectionsAsync();
        _network.DropConnections();
    }

    private void RestoreRedis()
    {
        _network.AcceptConnections();
        Records.IsAway = false;
    }
}

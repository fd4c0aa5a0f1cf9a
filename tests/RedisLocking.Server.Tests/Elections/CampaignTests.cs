using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Elections;

/// <summary>Tests leader election through the service.</summary>
[Tier.Redis]
public sealed class CampaignTests(RedisServerFixture redis)
{
    public static TheoryData<string> Stores => ["memory", "redis"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Elected_leader_and_its_value_are_visible_to_other_clients(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);

        var noLeader = await service.Http.GetAsync("/v1/elections/billing");
        noLeader.Status.ShouldBe(HttpStatusCode.NotFound);
        noLeader.Problem.ShouldBe("not-found");

        var elected = await service.Http.PostAsync("/v1/elections/billing", new { value = "http://10.0.0.7", ttl = "20s", owner = "server-1" });
        elected.Status.ShouldBe(HttpStatusCode.Created);
        elected["name"].ShouldBe("billing");
        elected["value"].ShouldBe("http://10.0.0.7");
        elected["owner"].ShouldBe("server-1");
        elected["expiresIn"].ShouldBe("20");
        elected.Lease.ShouldBe("/v1/leases/" + elected["lease"]);

        var leader = await service.Http.GetAsync("/v1/elections/billing");
        leader.Status.ShouldBe(HttpStatusCode.OK);
        leader["name"].ShouldBe("billing");
        leader["value"].ShouldBe("http://10.0.0.7");
        leader.Token.ShouldBe(elected.Token);
        DateTimeOffset.Parse(leader["since"], System.Globalization.CultureInfo.InvariantCulture).ShouldBeGreaterThan(DateTimeOffset.UnixEpoch);
        leader.Headers["Vary"].ShouldBe("Accept");

        var lockInfo = await service.Http.GetAsync("/v1/locks/billing");
        lockInfo["type"].ShouldBe("election");
        lockInfo.Json.GetProperty("holders")[0].GetProperty("owner").GetString().ShouldBe("server-1");
        (await service.Http.GetAsync("/v1/locks")).Json.GetProperty("locks")[0].GetProperty("type").GetString().ShouldBe("election");
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Campaign_returns_409_when_its_wait_times_out(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        await service.Http.PostAsync("/v1/elections/billing", new { value = "first" });

        foreach (var wait in new[] { "0s", "200ms" })
        {
            var rejected = await service.Http.PostAsync("/v1/elections/billing", new { value = "second", wait });
            rejected.Status.ShouldBe(HttpStatusCode.Conflict);
            rejected.Problem.ShouldBe("conflict");
            rejected["title"].ShouldBe("Another candidate is the leader");
            rejected.Headers["Retry-After"].ShouldBe("1");
        }

        (await service.Http.GetAsync("/v1/elections/billing"))["value"].ShouldBe("first");
        (await service.Http.GetAsync("/v1/locks/billing"))["waiters"].ShouldBe("0");
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Waiting_candidate_is_elected_with_a_higher_token_when_the_leader_resigns(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var first = await service.Http.PostAsync("/v1/elections/billing", new { value = "first" });
        var waiting = service.Http.PostAsync("/v1/elections/billing", new { value = "second", wait = "50s" });
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/billing"))["waiters"] == "1", "the second candidate waits");

        (await service.Http.DeleteAsync(first.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);
        var second = await waiting;

        second.Token.ShouldBeGreaterThan(first.Token);
        (await service.Http.GetAsync("/v1/elections/billing"))["value"].ShouldBe("second");

        // The previous leader can no longer resign or change the value.
        (await service.Http.DeleteAsync(first.Lease)).Status.ShouldBe(HttpStatusCode.Gone);
        (await service.Http.PutAsync(first.Lease + "/value", new { value = "still here" })).Status.ShouldBe(HttpStatusCode.Gone);
        (await service.Http.GetAsync("/v1/elections/billing"))["value"].ShouldBe("second");
    }

    [Fact]
    public async Task Leader_can_renew_proclaim_and_resign_on_another_instance()
    {
        var prefix = $"Redis:KeyPrefix={Guid.NewGuid():N}";
        await using var firstInstance = await TestService.StartAsync(redis.Server, prefix);
        await using var secondInstance = await TestService.StartAsync(redis.Server, prefix);
        var elected = await firstInstance.Http.PostAsync("/v1/elections/billing", new { value = "starting" });
        await firstInstance.StopAsync();

        (await secondInstance.Http.PutAsync(elected.Lease)).Status.ShouldBe(HttpStatusCode.OK);
        (await secondInstance.Http.PutAsync(elected.Lease + "/value", new { value = "ready" })).Status.ShouldBe(HttpStatusCode.NoContent);

        var leader = await secondInstance.Http.GetAsync("/v1/elections/billing");
        leader["value"].ShouldBe("ready");
        leader.Token.ShouldBe(elected.Token);
        (await secondInstance.Http.DeleteAsync(elected.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);
        (await secondInstance.Http.GetAsync("/v1/elections/billing")).Status.ShouldBe(HttpStatusCode.NotFound);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Leadership_expires_without_renewal(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var elected = await service.Http.PostAsync("/v1/elections/billing", new { value = "first", ttl = "2s" });

        await Eventually.BecomesTrueAsync(
            async () => (await service.Http.GetAsync("/v1/elections/billing")).Status == HttpStatusCode.NotFound, "there is no leader");

        (await service.Http.PutAsync(elected.Lease)).Status.ShouldBe(HttpStatusCode.Gone);
        (await service.Http.PostAsync("/v1/elections/billing", new { value = "second" })).Token.ShouldBeGreaterThan(elected.Token);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Campaign_retried_with_the_same_idempotency_key_returns_the_same_lease(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var key = ("Idempotency-Key", Guid.NewGuid().ToString());

        var first = await service.Http.PostAsync("/v1/elections/billing", new { value = "server-1" }, key);
        var retry = await service.Http.PostAsync("/v1/elections/billing", new { value = "server-1" }, key);

        retry.Status.ShouldBe(HttpStatusCode.Created);
        retry["lease"].ShouldBe(first["lease"]);
        retry["value"].ShouldBe("server-1");
        retry.Token.ShouldBe(first.Token);
        foreach (var mismatch in new[]
        {
            await service.Http.PostAsync("/v1/elections/billing", new { value = "server-2" }, key),
            await service.Http.PostAsync("/v1/locks/billing", body: null, key),
        })
        {
            mismatch.Status.ShouldBe(HttpStatusCode.UnprocessableEntity);
            mismatch.Problem.ShouldBe("idempotency-mismatch");
        }
    }

    [Fact]
    public async Task Candidate_that_disconnects_leaves_the_queue()
    {
        await using var service = await TestService.StartAsync(redis.Server);
        await service.Http.PostAsync("/v1/elections/billing", new { value = "first" });
        using var disconnect = new CancellationTokenSource();
        var waiting = service.Http.SendAsync(
            HttpMethod.Post, "/v1/elections/billing", new { value = "second", wait = "50s" }, cancellationToken: disconnect.Token);
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/billing"))["waiters"] == "1", "the second candidate waits");

        await disconnect.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => waiting);
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/billing"))["waiters"] == "0", "the second candidate has left");
    }

    [Fact]
    public async Task Library_and_service_clients_share_elections()
    {
        var prefix = Guid.NewGuid().ToString("N");
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, KeyPrefix = prefix, OperationDeadline = TestTimeouts.ServerCall });
        await using var service = await TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={prefix}");
        var leadership = await locks.Election("billing").CampaignAsync("application").WithTestTimeout();
        var waiting = service.Http.PostAsync("/v1/elections/billing", new { value = "client", wait = "50s" });
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/billing"))["waiters"] == "1", "the client waits");

        (await service.Http.GetAsync("/v1/elections/billing"))["value"].ShouldBe("application");
        await leadership.ResignAsync().WithTestTimeout();
        var elected = await waiting;

        var leader = (await locks.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull();
        leader.Value.ShouldBe("client");
        leader.FencingToken.Value.ShouldBe(elected.Token);
    }

    [Fact]
    public async Task Election_produces_the_same_events_as_a_lock()
    {
        await using var service = await TestService.StartAsync();
        await using var events = await service.Http.ListenAsync("?prefix=billing");

        var first = await service.Http.PostAsync("/v1/elections/billing", new { value = "first" });
        await service.Http.PostAsync("/v1/elections/billing", new { value = "second" });
        await service.Http.DeleteAsync(first.Lease);
        await service.Http.PostAsync("/v1/elections/billing", new { value = "third" });
        await service.Http.DeleteAsync("/v1/locks/billing");

        (await events.NextAsync(5)).ShouldBe(["granted billing", "refused billing", "released billing", "granted billing", "forced billing"]);
        (await service.Http.GetAsync("/v1/history/billing")).Json.GetProperty("events").EnumerateArray().Last().GetProperty("form").GetString()
            .ShouldBe("election");
        (await service.Http.GetAsync("/v1/elections/billing")).Status.ShouldBe(HttpStatusCode.NotFound);
    }
}

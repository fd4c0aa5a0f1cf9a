using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.ApiKeys;

/// <summary>Tests how a reload of the API keys affects open requests.</summary>
[Tier.Redis]
public sealed class KeyRevocationTests(RedisServerFixture redis) : IAsyncLifetime
{
    private const string AllScopes = "lock read store";

    private readonly NewApiKey _key = NewApiKey.Create();
    private TestService _service = null!;
    private ServiceClient _admin = null!;
    private ServiceClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        var adminKey = NewApiKey.Create();
        _service = await TestService.StartAsync(
            redis.Server, "Service:ApiKeys:0:Name=admin", $"Service:ApiKeys:0:Hash={adminKey.Hash}", "Service:ApiKeys:0:Scopes:0=admin");
        _admin = _service.Http.WithApiKey(adminKey.Key);
        _client = _service.Http.WithApiKey(_key.Key);
        SetKey(_key, AllScopes, "order: cart:");
    }

    public async ValueTask DisposeAsync()
    {
        _admin.Dispose();
        _client.Dispose();
        await _service.DisposeAsync();
    }

    [Theory, NotOnGarnet]
    [InlineData(null, "")]
    [InlineData("lock", "order: cart:")]
    [InlineData(AllScopes, "cart:")]
    [InlineData(AllScopes, "order:eu: cart:")]
    public async Task Removing_or_narrowing_an_API_key_closes_only_its_streams(string? scopes, string prefixes)
    {
        await _admin.PutAsync("/v1/changes", new { maxAge = "1h" });
        await using var adminEvents = await _admin.ListenAsync();
        await using var events = await _client.ListenAsync();
        await using var changes = await _client.FollowAsync("?prefix=order:");
        await using var leaders = await _client.ObserveAsync("order:leader");
        (await leaders.NextAsync(1)).ShouldBe(["nobody order:leader"]);

        SetKey(_key, scopes, prefixes);
        await _admin.PostAsync("/v1/locks/order:1");

        (await events.NextAsync()).ShouldBeNull();
        (await changes.NextAsync()).ShouldBeNull();
        (await leaders.NextAsync()).ShouldBeNull();
        (await adminEvents.NextAsync(1)).ShouldBe(["granted order:1"]);
    }

    [Theory]
    [InlineData(null, "", "unauthorized", HttpStatusCode.Unauthorized)]
    [InlineData("read", "order: cart:", "forbidden", HttpStatusCode.Forbidden)]
    [InlineData(AllScopes, "cart:", "forbidden", HttpStatusCode.Forbidden)]
    [InlineData(AllScopes, "order:", "unavailable", HttpStatusCode.Created)]
    public async Task Removing_or_narrowing_an_API_key_cancels_its_waits_and_candidacies(
        string? scopes, string prefixes, string problem, HttpStatusCode retryStatus)
    {
        var holder = await _admin.PostAsync("/v1/locks/order:1", new { ttl = "10m" });
        var leader = await _admin.PostAsync("/v1/elections/order:leader", new { value = "first", ttl = "10m" });
        var waiter = AcquireAsync();
        var candidate = _client.PostAsync("/v1/elections/order:leader", new { value = "second", wait = "55s", ttl = "10m" });
        await Eventually.BecomesTrueAsync(() => _service.Services.GetRequiredService<WaiterLimit>().Count == 2, "both requests are waiting");

        SetKey(_key, scopes, prefixes);

        (await waiter).Problem.ShouldBe(problem);
        (await candidate).Problem.ShouldBe(problem);
        await _admin.DeleteAsync(holder.Lease);
        await _admin.DeleteAsync(leader.Lease);
        (await AcquireAsync()).Status.ShouldBe(retryStatus);
        (await _admin.PostAsync("/v1/elections/order:leader", new { value = "third", wait = "55s" })).Status.ShouldBe(HttpStatusCode.Created);

        Task<ServiceResponse> AcquireAsync() => _client.PostAsync("/v1/locks/order:1", new { wait = "55s" }, ("Idempotency-Key", "one"));
    }

    [Theory]
    [InlineData(AllScopes, "cart: order:")]
    [InlineData("admin", "order cart:")]
    [InlineData(AllScopes, "")]
    public async Task Stream_remains_open_until_a_reload_removes_a_permission(string scopes, string prefixes)
    {
        await using var events = await _client.ListenAsync();

        SetKey(_key, scopes, prefixes);
        await _admin.PostAsync("/v1/locks/order:1");
        (await events.NextAsync(1)).ShouldBe(["granted order:1"]);

        SetKey(_key, scopes, "cart:");
        (await events.NextAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Replacing_the_hash_of_an_API_key_closes_its_streams_but_leaves_its_leases_valid()
    {
        var held = await _client.PostAsync("/v1/locks/order:1", new { ttl = "10m" });
        await using var events = await _client.ListenAsync("?prefix=cart:");
        var newKey = NewApiKey.Create();
        using var newClient = _service.Http.WithApiKey(newKey.Key);

        SetKey(newKey, AllScopes, "order: cart:");

        (await events.NextAsync()).ShouldBeNull();
        (await newClient.PutAsync(held.Lease)).Status.ShouldBe(HttpStatusCode.OK);
    }

    /// <summary>Loads a key file with one key, or without keys if <paramref name="scopes"/> is null. The lists are separated by spaces.</summary>
    private void SetKey(NewApiKey key, string? scopes, string prefixes)
    {
        var entry = new Dictionary<string, object?>(StringComparer.Ordinal) { ["Name"] = "shop", ["Hash"] = key.Hash, ["Scopes"] = scopes?.Split(' ') };
        if (prefixes.Length > 0)
            entry["Prefixes"] = prefixes.Split(' ');
        object[] entries = scopes is null ? [] : [entry];

        var ring = _service.Services.GetRequiredService<ApiKeyRing>();
        ring.TryReplace(KeysFile.Parse(JsonSerializer.Serialize(new { ApiKeys = entries }))).ShouldBeTrue(ring.Error);
    }
}

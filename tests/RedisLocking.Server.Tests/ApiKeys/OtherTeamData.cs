using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.ApiKeys;

/// <summary>Locks, a waiter, a leader, a job, a value with history and a sequence, all outside the prefix of <see cref="PrefixedKeys.Restricted"/>.</summary>
internal sealed class OtherTeamData(ServiceClient client) : IAsyncDisposable
{
    /// <summary>Occurs in the team's names and values, so a response that contains it discloses data.</summary>
    public const string Marker = "other-team";

    public const string Name = $"{Marker}:1";
    public const string Election = $"{Marker}:election";
    public const string IdempotencyKey = "shared-key";

    private const string BusyLock = $"{Marker}:busy";

    private WaitingCaller? _waiter;

    public string LeaseHandle { get; private set; } = "";

    public string LeadershipHandle { get; private set; } = "";

    public string FirstVersion { get; private set; } = "";

    public static async Task<OtherTeamData> CreateAsync(TestService service)
    {
        var data = new OtherTeamData(service.Http.WithApiKey(PrefixedKeys.Unrestricted));
        await data.SeedAsync(service.Services.GetRequiredService<ILockProvider>());
        return data;
    }

    public Task TriggerEventAsync() => client.PostAsync($"/v1/locks/{BusyLock}");

    /// <summary>Reads the state that only a request can change.</summary>
    public async Task<string[]> ReadStateAsync()
    {
        string[] paths = [$"elections/{Election}", $"kv/{Name}", $"kv/{Name}?revision={FirstVersion}", $"sequences/{Name}"];
        var responses = await Task.WhenAll(paths.Select(path => client.GetAsync($"/v1/{path}")));
        var lease = await client.GetAsync($"/v1/leases/{LeaseHandle}");
        var job = await client.GetAsync($"/v1/jobs/{Name}");
        responses.Concat([lease, job]).ShouldAllBe(response => response.Status == HttpStatusCode.OK);
        return [.. responses.Select(response => response.Text), job["attempts"], job["lastStarted"], job["lastCompleted"]];
    }

    public async ValueTask DisposeAsync()
    {
        if (_waiter is not null)
            await _waiter.DisposeAsync();
        client.Dispose();
    }

    private async Task SeedAsync(ILockProvider locks)
    {
        await client.PutAsync("/v1/changes");
        var created = await client.PutAsync($"/v1/kv/{Name}", $"{Marker} first", ("If-None-Match", "*"));
        FirstVersion = created.Headers["ETag"].Trim('"');
        await client.PutAsync($"/v1/kv/{Name}", $"{Marker} second", ("If-Match", "*"));
        await client.PostAsync($"/v1/sequences/{Name}");

        var lease = await client.PostAsync($"/v1/locks/{Name}", new { ttl = "1h", owner = Marker }, ("Idempotency-Key", IdempotencyKey));
        LeaseHandle = lease["lease"];
        var leadership = await client.PostAsync($"/v1/elections/{Election}", new { ttl = "1h", value = Marker });
        LeadershipHandle = leadership["lease"];

        await client.PostAsync($"/v1/locks/{BusyLock}", new { ttl = "1h" });
        await locks.Job(Name).RegisterAsync();
        _waiter = new WaitingCaller(locks, $"{Marker}:held", BusyLock, Marker);
        foreach (var path in new[] { "/v1/waits", "/v1/overview", "/v1/contention" })
            await Eventually.BecomesTrueAsync(async () => (await client.GetAsync(path)).Text.Contains(Marker, StringComparison.Ordinal), $"{path} has data");
    }
}

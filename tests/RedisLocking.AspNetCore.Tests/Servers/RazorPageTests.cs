using System.Net;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Servers;

/// <summary>Tests a Razor Page with a locked model in a separate process.</summary>
[Tier.System]
public sealed class RazorPageTests(RedisServerFixture redis)
{
    private readonly string _path = $"page/{Guid.NewGuid():N}";

    [Fact]
    public async Task A_page_whose_model_is_locked_runs_under_its_lock()
    {
        await using var api = await ApiProcess.StartAsync(redis.Server);
        var requests = new[] { api.Http.GetAsync(_path), api.Http.GetAsync(_path) };

        // The handler waits for the gate, so the rejected request completes first.
        using var rejected = await (await Task.WhenAny(requests)).WithTestTimeout();
        await api.Http.PostAsync("open-gate", content: null);
        var served = (await Task.WhenAll(requests).WithTestTimeout()).Single(response => response != rejected);

        rejected.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        served.StatusCode.ShouldBe(HttpStatusCode.OK);
        (await served.Content.ReadAsStringAsync()).Trim().ShouldBe(_path.Replace('/', ':'));
    }
}

using System.Net;
using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.ExactlyOnce.Tests.Sites;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests;

/// <summary>Waits for the default idle limit of two minutes in real time.</summary>
public abstract class FrozenRequestTests<TSite>(TSite site) : IClassFixture<TSite>
    where TSite : Site
{
    [Fact]
    public async Task Default_idle_limit_terminates_a_frozen_request_but_not_a_job_that_waits_longer()
    {
        var survivor = site.Survivor;
        var victim = await site.GetVictimAsync();
        var batch = PostAsync(survivor, "/batch", waits: true);
        await Eventually.BecomesTrueAsync(() => survivor.HasStoppedRequest, "the job has written");
        var frozen = PostAsync(victim, "/orders/1", waits: true);
        await Eventually.BecomesTrueAsync(() => victim.HasStoppedRequest, "the request has written");
        victim.Process.Pause();

        // This order has another lock, so it can't terminate the frozen one. Its attempts time out while they wait for the product's row.
        await Eventually.BecomesTrueAsync(
            async () => await PostAsync(survivor, "/orders/2", waits: false) == HttpStatusCode.OK, "another order is stored", TestTimeouts.LongOperation);

        survivor.ContinueRequest();
        victim.ContinueRequest();
        victim.Process.Resume();
        (await batch).ShouldBe(HttpStatusCode.OK, survivor.Process.Log);
        (await frozen).ShouldBe(HttpStatusCode.ServiceUnavailable, victim.Process.Log);
        await Eventually.BecomesTrueAsync(() => victim.Process.Log.Contains("IdleLimit", StringComparison.Ordinal), "the log has the cause");
        (await survivor.Http.GetFromJsonAsync<int[]>("/sold")).ShouldBe([1, 1]);
    }

    private static async Task<HttpStatusCode> PostAsync(ShopServer server, string route, bool waits)
    {
        using var http = new HttpClient { BaseAddress = server.Http.BaseAddress, Timeout = TestTimeouts.LongOperation };
        using var request = new HttpRequestMessage(HttpMethod.Post, route);
        if (waits)
            request.Headers.Add(RequestStop.Header, nameof(StopPoint.BeforeCommit));
        using var response = await http.SendAsync(request);
        return response.StatusCode;
    }
}

[Extended]
public sealed class PostgreSqlFrozenRequestTests(PostgreSqlStockSite site) : FrozenRequestTests<PostgreSqlStockSite>(site);

[Extended]
public sealed class MySqlFrozenRequestTests(MySqlStockSite site) : FrozenRequestTests<MySqlStockSite>(site);

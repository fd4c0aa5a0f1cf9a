using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Options;

namespace RedisLocking.Recipes.Tests.Web;

/// <summary>Tests the advice for session state in docs/web/endpoints.md.</summary>
public sealed class SessionStateTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Fact]
    public async Task Concurrent_session_updates_are_both_stored_with_UseLocking_before_UseSession()
    {
        var (request, cookie) = await PauseSessionSaveAsync(app =>
        {
            #region session-under-lock
            app.UseLocking();
            app.UseSession();   // Loads and saves the session under the endpoint's lock.
            #endregion
        });

        var second = AddItemAsync(request.Other, cookie);
        await WaitForWaiterAsync("cart:1");
        await request.Save.ResumeAsync();
        await request.Response.ShouldReturnAsync(200);
        await second.ShouldReturnAsync(200);

        (await request.Other.PostAsync("/count", null, ("Cookie", cookie))).Body.ShouldBe("2");
    }

    private static Task<Response> AddItemAsync(WebApplication app, string cookie) => app.PostAsync("/carts/1/items", null, ("Cookie", cookie));

    private static int GetCount(HttpContext context) => context.Session.GetInt32("items") ?? 0;

    private async Task<(PausedRequest Request, string Cookie)> PauseSessionSaveAsync(Action<WebApplication> addMiddleware)
    {
        var cache = new PausingCache(Writes);
        var dataProtection = new EphemeralDataProtectionProvider();
        var instance = await StartAsync(Map, Configure);
        using var http = instance.CreateClient();
        using var created = await http.PostAsync("/carts", content: null);
        var cookie = created.Headers.GetValues("Set-Cookie").Single().Split(';')[0];
        var request = await PauseRequestAsync(app => AddItemAsync(app, cookie), Map, Configure);
        return (request, cookie);

        void Configure(WebApplicationBuilder builder) =>
            builder.Services.AddSession().AddSingleton<IDistributedCache>(cache).AddSingleton<IDataProtectionProvider>(dataProtection);

        void Map(WebApplication app)
        {
            addMiddleware(app);
            app.MapPost("/carts", (HttpContext context) => context.Session.SetInt32("items", 0));
            app.MapPost("/count", GetCount);
            app.MapPost("/carts/{id}/items",
                [Locked("cart:{id}", WaitMilliseconds = -1)] (int id, HttpContext context) => context.Session.SetInt32("items", GetCount(context) + 1));
        }
    }

    private sealed class PausingCache(WriteFaults faults) : MemoryDistributedCache(Options.Create(new MemoryDistributedCacheOptions())), IDistributedCache
    {
        Task IDistributedCache.SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token) =>
            faults.RunAsync(() => SetAsync(key, value, options, token), token);
    }
}

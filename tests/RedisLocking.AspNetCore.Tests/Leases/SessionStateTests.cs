using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Leases;

/// <summary>Verifies that session state is saved under the lock, although the session middleware runs outside it.</summary>
[Tier.Unit]
public sealed class SessionStateTests
{
    private readonly ObservedCache _cache = new();

    [Theory]
    [InlineData("basket")]
    [InlineData("idempotent-basket")]
    public async Task Request_that_arrives_while_the_session_is_saved_does_not_overwrite_it(string path)
    {
        await using var app = await StartAsync();
        var resume = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var saving = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await app.Http.PostAsync("basket/a", content: null).ReadTextAsync();
        _cache.BeforeSave = () => saving.TrySetResult() ? resume.Task : Task.CompletedTask;

        var first = app.Http.PostAsync($"{path}/b", ["first"]).GetStatusAsync();
        await saving.Task.WithTestTimeout();
        var duringSave = await app.Http.PostAsync($"{path}/c", ["second"]).GetStatusAsync();
        resume.SetResult();

        duringSave.ShouldBe(409);
        (await first).ShouldBe(200);
        (await app.Http.PostAsync("basket/c", content: null).ReadTextAsync()).ShouldBe("abc");
    }

    [Fact]
    public async Task Request_that_does_not_use_the_session_does_not_call_the_cache_under_its_lock()
    {
        await using var app = await StartAsync();
        var heldAtCall = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _cache.BeforeRefresh = async () => heldAtCall.TrySetResult(await app.Locks.IsHeldAsync("basket"));

        await app.Http.PostAsync("without-session", content: null).ReadTextAsync();

        (await heldAtCall.Task.WithTestTimeout()).ShouldBeFalse();
    }

    [Fact]
    public async Task Failed_session_save_releases_the_lock_and_is_logged_as_without_the_library()
    {
        await using var app = await StartAsync();
        _cache.BeforeSave = () => Task.FromException(new IOException("The cache is unavailable."));

        (await app.Http.PostAsync("basket/a", content: null).ReadTextAsync()).ShouldBe("a");

        (await app.Locks.IsHeldAsync("basket")).ShouldBeFalse();
        await Eventually.BecomesTrueAsync(
            () => app.Logs.Lines.Any(line => line.Text.Contains("Error closing the session", StringComparison.Ordinal)), "the failure is logged");
    }

    private static string AddItem(string item, HttpContext context)
    {
        var basket = context.Session.GetString("basket") + item;
        context.Session.SetString("basket", basket);
        return basket;
    }

    // The client of a Kestrel application sends the session cookie back.
    private Task<TestApp> StartAsync() => TestApp.StartAsync(
        app =>
        {
            app.UseSession();
            var locked = app.MapGroup("").RequireLock("basket");
            locked.MapPost("/basket/{item}", AddItem);
            locked.MapPost("/idempotent-basket/{item}", AddItem).RequireIdempotency();
            locked.MapPost("/without-session", () => "done");
        },
        services: services => services.AddSession()
            .AddSingleton<IDistributedCache>(_cache)
            .AddSingleton<IDataProtectionProvider>(new EphemeralDataProtectionProvider()),
        onKestrel: true);

    private sealed class ObservedCache() : MemoryDistributedCache(Options.Create(new MemoryDistributedCacheOptions())), IDistributedCache
    {
        public Func<Task> BeforeSave { get; set; } = () => Task.CompletedTask;

        public Func<Task> BeforeRefresh { get; set; } = () => Task.CompletedTask;

        async Task IDistributedCache.SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token)
        {
            await BeforeSave();
            await SetAsync(key, value, options, token);
        }

        async Task IDistributedCache.RefreshAsync(string key, CancellationToken token)
        {
            await BeforeRefresh();
            await RefreshAsync(key, token);
        }
    }
}

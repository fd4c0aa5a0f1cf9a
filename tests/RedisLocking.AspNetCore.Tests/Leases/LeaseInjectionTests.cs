using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Leases;

/// <summary>Tests how the lease is injected into a handler and its services.</summary>
[Tier.Unit]
public sealed class LeaseInjectionTests
{
    [Fact]
    public async Task Parameter_feature_and_accessor_return_the_same_lease()
    {
        await using var app = await TestApp.StartAsync(app => app.MapGet("/", (HttpContext context, ILockLease lease, ILockLeaseAccessor accessor) =>
        {
            var featureLease = context.Features.Get<ILockLeaseFeature>()!.Lease!;
            lease.ThrowIfLost();
            var hasSameId = lease.LeaseId == featureLease.LeaseId;
            var hasSameFencingToken = lease.FencingToken == accessor.Lease!.FencingToken;
            var hasSameLostToken = lease.Lost == featureLease.Lost;
            return $"{lease.Name} {hasSameId} {hasSameFencingToken} {hasSameLostToken}";
        }).RequireLock("a"));

        (await app.Http.GetStringAsync("")).ShouldBe("a True True True");
    }

    [Fact]
    public async Task Lease_is_injected_into_a_scoped_service()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapGet("/", (Payments payments) => payments.Lease.Name.Value).RequireLock("a"), services: services => services.AddScoped<Payments>());

        (await app.Http.GetStringAsync("")).ShouldBe("a");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Disposing_a_nested_scope_does_not_release_the_lock(bool isAsync)
    {
        await using var app = await TestApp.StartAsync(app => app.MapGet("/", async (IServiceScopeFactory scopes, LockInspector locks) =>
        {
            var scope = scopes.CreateAsyncScope();
            scope.ServiceProvider.GetRequiredService<ILockLease>().Name.Value.ShouldBe("a");
            if (isAsync)
                await scope.DisposeAsync();
            else
                scope.Dispose();
            return await locks.IsHeldAsync("a");
        }).RequireLock("a"), services: services => services.AddSingleton<LockInspector>());

        (await app.Http.GetStringAsync("")).ShouldBe("true");
        app.Locks.Released.ShouldBe(1);
    }

    [Fact]
    public async Task Handler_can_release_the_injected_lease_early()
    {
        await using var app = await TestApp.StartAsync(app => app.MapGet("/", async (ILockLease lease, LockInspector locks) =>
        {
            await lease.ReleaseAsync();
            return await locks.IsHeldAsync("a");
        }).RequireLock("a"), services: services => services.AddSingleton<LockInspector>());

        (await app.Http.GetStringAsync("")).ShouldBe("false");
    }

    [Fact]
    public async Task Injecting_a_lease_into_an_unlocked_endpoint_throws()
    {
        await using var app = await TestApp.StartAsync(app => app.MapGet("/", (ILockLease lease) => lease.Name.Value));

        (await Should.ThrowAsync<InvalidOperationException>(() => app.Http.GetAsync("")))
            .Message.ShouldContain("An ILockLease was injected, but the request holds no lock. Add [Locked(");
    }

    [Fact]
    public async Task Task_that_outlives_its_request_sees_no_lease()
    {
        var requestCompleted = new TaskCompletionSource();
        Task<bool>? backgroundTask = null;
        await using var app = await TestApp.StartAsync(app => app.MapGet("/", (ILockLeaseAccessor accessor) =>
        {
            backgroundTask = SeesLeaseAsync(accessor);
            return "done";
        }).RequireLock("a"));

        await app.Http.GetStringAsync("");
        requestCompleted.SetResult();

        (await backgroundTask!).ShouldBeFalse();

        async Task<bool> SeesLeaseAsync(ILockLeaseAccessor accessor)
        {
            await requestCompleted.Task;
            return accessor.Lease is not null;
        }
    }

    private sealed class Payments(ILockLease lease)
    {
        public ILockLease Lease => lease;
    }

    private sealed class LockInspector(ILockProvider locks)
    {
        public Task<bool> IsHeldAsync(string name) => ((FakeLockProvider)locks).IsHeldAsync(name);
    }
}

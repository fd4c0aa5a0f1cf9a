using RedisLocking.Testing;

namespace RedisLocking.EntityFrameworkCore.Tests.Leases;

/// <summary>Tests the arguments of <c>RunLockedAsync</c>, and the registrations with which it works.</summary>
[Tier.Unit]
public sealed class RunLockedSetUpTests(Databases databases) : ShopTest(databases, Provider.Sqlite)
{
    private TestLocks Locks => Scope.GetRequiredService<TestLocks>();

    [Fact]
    public async Task AddTestLocking_locks_a_context_that_cannot_be_fenced()
    {
        var services = new ServiceCollection().AddDbContext<ShopDb>(options => options.UseInMemoryDatabase($"shop{Id}").IgnoreManyProviders());
        Scope = CreateScope(services.AddFence<ShopDb>().AddTestLocking());

        var heldCount = await Db.RunLockedAsync("invoices", TimeSpan.Zero, _ => Task.FromResult(Locks.Held.Count));

        heldCount.ShouldBe(1);
        using var held = Locks.Hold("invoices");
        await Should.ThrowAsync<LockConflictException>(() => Db.RunLockedAsync("invoices", TimeSpan.Zero, _ => Task.CompletedTask));
    }

    [Fact]
    public async Task Pooled_context_releases_the_lock_of_unsaved_changes_when_it_returns_to_the_pool()
    {
        Scope = CreateScope(new ServiceCollection().AddDbContextPool<ShopDb>(Database.Configure).AddFence<ShopDb>().AddTestLocking());

        for (var use = 0; use < 2; use++)
        {
            await using var scope = Scope.CreateAsyncScope();
            var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
            Locks.Held.ShouldBeEmpty();
            await db.RunLockedAsync("products", TimeSpan.Zero, _ => Task.FromResult(db.Add(new Product { Id = -Id })));
            Locks.Held.Count.ShouldBe(1);
        }
    }

    [Fact]
    public async Task Context_without_the_fence_is_rejected_outside_of_tests()
    {
        Scope = CreateScope(new ServiceCollection().AddDbContext<ShopDb>(Database.Configure).AddInMemoryLocking());

        await ShouldRejectAsync(() => Db.RunLockedAsync("invoices", TimeSpan.Zero, _ => BuyAsync(Db)), "Call AddFence<ShopDb>()");

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Context_without_a_lock_provider_is_rejected()
    {
        await using var db = Database.NewShop();

        await ShouldRejectAsync(() => db.RunLockedAsync("invoices", TimeSpan.Zero, _ => BuyAsync(db)), "found no lock provider for ShopDb");
    }

    [Fact]
    public async Task Empty_list_of_names_runs_the_work_without_a_lock()
    {
        Scope = CreateScope(new ServiceCollection().AddDbContext<ShopDb>(Database.Configure).AddFence<ShopDb>().AddTestLocking());

        var heldCount = await Db.RunLockedAsync([], TimeSpan.Zero, _ => Task.FromResult(Locks.Held.Count));

        heldCount.ShouldBe(0);
    }

    [Fact]
    public void Invalid_arguments_are_rejected_with_their_names()
    {
        static Task WorkAsync(CancellationToken stop) => Task.CompletedTask;

        Should.Throw<ArgumentOutOfRangeException>(() => Db.RunLockedAsync("a", TimeSpan.FromSeconds(-1), WorkAsync)).ParamName.ShouldBe("wait");
        Should.Throw<ArgumentException>(() => Db.RunLockedAsync(["a", null!], TimeSpan.Zero, WorkAsync)).ParamName.ShouldBe("names");
        Should.Throw<ArgumentNullException>(() => Db.RunLockedAsync((LockName)null!, TimeSpan.Zero, WorkAsync)).ParamName.ShouldBe("name");
    }
}

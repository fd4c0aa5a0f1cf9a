using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Tests.Adoption;
using RedisLocking.EntityFrameworkCore.Tests.SetUp;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Advice;

/// <summary>Triggers each startup error, applies the change that it recommends, and verifies that the application then works.</summary>
[Tier.Unit]
public sealed class StartupErrorAdviceTests(Databases databases) : HostedShopTest(databases)
{
    // The remedy for each of these errors results in the same registration: AddDbContext and one call to AddFence.
    [Theory]
    [InlineData("no context", "Call AddDbContext")]
    [InlineData("no fence", "Call services.AddFence<ShopDb>()")]
    [InlineData("own options", "Register it with AddDbContext<ShopDb>(), and remove any registration that builds its options")]
    [InlineData("no constructor", "Give it a constructor that takes DbContextOptions<")]
    [InlineData("base class", "Specify ShopDb in AddFence, not its base class")]
    [InlineData("provider", "Use PostgreSQL, MySQL, MariaDB, SQL Server or SQLite")]
    [InlineData("transaction manager", "Remove that registration")]
    [InlineData("second call", "Set its options in the first call")]
    public async Task Context_is_fenced_after_its_registration_is_corrected(string problem, string advice)
    {
        await ShouldRejectAsync(() => StartWithHandlerAsync(services => AddInvalid(services)), advice);

        await StartWithHandlerAsync(services => AddFenced<ShopDb>(services));

        await ShouldBeFencedAsync<ShopDb>();

        IServiceCollection AddInvalid(IServiceCollection services) => problem switch
        {
            "no context" => services.AddFence<ShopDb>(),
            "no fence" => services.AddDbContext<ShopDb>(Database.Configure),
            "own options" => AddFenced<ShopDb>(services).AddScoped(_ => Database.NewShop()),
            "no constructor" => services.AddDbContext<SelfConfiguredDb>().AddFence<SelfConfiguredDb>(),
            "base class" => services.AddDbContext<DbContext, ShopDb>(Database.Configure).AddFence<DbContext>(),
            "provider" => services.AddDbContext<ShopDb>(options => options.UseInMemoryDatabase("shop").IgnoreManyProviders()).AddFence<ShopDb>(),
            "transaction manager" =>
                AddFenced<ShopDb>(services).ConfigureDbContext<ShopDb>(options => options.ReplaceService<IDbContextTransactionManager, OtherManager>()),
            _ => AddFenced<ShopDb>(services).AddFence<ShopDb>(options => options.RemoveOldRows = false),
        };
    }

    [Fact]
    public async Task Locked_handler_runs_on_the_InMemory_provider_after_AddFence_is_omitted()
    {
        await ShouldRejectAsync(() => StartHostAsync(services => AddContext(services).AddFence<ShopDb>()), "call AddFence only for a relational database");

        await StartHostAsync(services => AddContext(services));
        await RunLockedAsync(async () =>
        {
            (await SeparateAsyncFlow.RunAsync(() => IsFreeAsync())).ShouldBeFalse();
            await Db.Add(new Product { Id = Id }).Context.SaveChangesAsync();
        });

        (await Db.Products.CountAsync()).ShouldBe(1);
        Warnings.ShouldBeEmpty();

        IServiceCollection AddContext(IServiceCollection services) =>
            services.AddDbContext<ShopDb>(options => options.UseInMemoryDatabase($"shop {Id}").IgnoreManyProviders());
    }

    [Fact]
    public async Task Fenced_handler_runs_after_UseFencing_is_added_to_custom_options()
    {
        var options = Database.Options<ShopDb>();
        await ShouldRejectAsync(StartAsync, "call UseFencing()");

        options.UseFencing();
        await StartAsync();
        await RunLockedAsync(() => BuyAsync(Db), new FencedSell(Id));

        await StockShouldBeAsync(99);

        Task StartAsync() => StartWithHandlerAsync(services => services
            .AddScoped(_ => new ShopDb(options.Options))
            .AddFence<ShopDb>());
    }

    [Fact]
    public async Task Context_is_fenced_after_AddLockingTables_is_moved_behind_the_loop_over_all_entity_types()
    {
        await ShouldRejectAsync(() => StartHostAsync(services => AddFenced<TablesFirstDb>(services)), "AddLockingTables() after any code that adds properties");

        await StartHostAsync(services => AddFenced<TablesLastDb>(services));

        await ShouldBeFencedAsync<TablesLastDb>();
    }

    [Fact]
    public async Task Context_with_custom_options_is_fenced_after_IdleLimit_is_passed_to_UseFencing()
    {
        var idleLimit = TimeSpan.FromMinutes(5);
        var options = Database.Options<ShopDb>().UseFencing();
        await ShouldRejectAsync(() => StartAsync(idleLimit), "Pass it to UseFencing instead");

        options.UseFencing(idleLimit);
        await StartAsync(limitOfAddFence: null);

        await ShouldBeFencedAsync<ShopDb>();

        Task StartAsync(TimeSpan? limitOfAddFence) => StartHostAsync(services => services
            .AddScoped(_ => new ShopDb(options.Options))
            .AddFence<ShopDb>(fence => fence.IdleLimit = limitOfAddFence));
    }

    [Fact]
    public async Task Fenced_idempotent_endpoint_replays_its_response_after_StoreAnswers_is_set()
    {
        await ShouldRejectAsync(() => StartAsync(storesResponses: false), "Call AddFence<ShopDb>(options => options.StoreAnswers = true)");

        var corrected = await StartAsync(storesResponses: true);
        for (var request = 0; request < 2; request++)
            (await corrected.PostAsync("/", body: null, ("Idempotency-Key", "k"))).ShouldBe("200");

        await StockShouldBeAsync(99);

        async Task<Site> StartAsync(bool storesResponses)
        {
            var site = DisposeAfterTest(new Site());
            await site.StartAsync(
                builder => AddFenced<ShopDb>(builder.Services, options => options.StoreAnswers = storesResponses),
                app => app.MapPost("/", [Idempotent, Fenced] (ShopDb db) => BuyAsync(db)));
            return site;
        }
    }

    private async Task StartWithHandlerAsync(Action<IServiceCollection> register)
    {
        await StartHostAsync(register);
        Fenced.CheckSetUp(Scope);
    }

    private static ModelBuilder AddAuditedProducts(ModelBuilder modelBuilder)
    {
        ShopDb.MapProducts(modelBuilder);
        foreach (var type in modelBuilder.Model.GetEntityTypes())
            type.AddProperty("Revision", typeof(int));
        return modelBuilder;
    }

    private sealed class TablesFirstDb(DbContextOptions<TablesFirstDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => AddAuditedProducts(modelBuilder.AddLockingTables());
    }

    private sealed class TablesLastDb(DbContextOptions<TablesLastDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => AddAuditedProducts(modelBuilder).AddLockingTables();
    }

    private sealed class SelfConfiguredDb : DbContext
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) => optionsBuilder.UseSqlite().IgnoreManyProviders();
    }
}

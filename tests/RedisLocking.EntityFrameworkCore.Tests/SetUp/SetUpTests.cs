using System.Net;
using System.Net.Sockets;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

[Tier.Unit]
public sealed class SetUpTests
{
    private static readonly IFencedWork Fenced = new FencedAttribute<ShopDb>();

    private static readonly Dictionary<string, Action<IServiceCollection>> Contexts = new()
    {
        ["AddDbContext"] = services => services.AddDbContext<ShopDb>(options => options.UseSqlite().AmongMany()),
        ["AddDbContextPool"] = services => services.AddDbContextPool<ShopDb>(options => options.UseSqlite().AmongMany()),
        ["AddDbContextFactory"] = services => services.AddDbContextFactory<ShopDb>(options => options.UseSqlite().AmongMany()),
        ["AddPooledDbContextFactory"] = services => services.AddPooledDbContextFactory<ShopDb>(options => options.UseSqlite().AmongMany()),
    };

    public static TheoryData<string> Registrations => [.. Contexts.Keys];

    [Theory]
    [MemberData(nameof(Registrations))]
    public async Task The_order_of_the_registrations_does_not_matter(string registration)
    {
        Action<IServiceCollection>[] others = [Contexts[registration], services => services.AddRedisLocking(_ => { }), services => services.AddTestLocking()];
        for (var place = 0; place <= others.Length; place++)
        {
            var services = new ServiceCollection();
            foreach (var add in others[..place].Append(services => services.AddFencing<ShopDb>()).Concat(others[place..]))
                add(services);
            await using var provider = services.BuildServiceProvider(validateScopes: true);

            Should.NotThrow(() => Fenced.CheckSetUp(provider));
            Should.NotThrow(() => Fenced.CheckAnswerStore(provider, provider.GetRequiredService<IAnswerStore>()));
        }
    }

    [Theory]
    [InlineData("declined")]
    [InlineData("own store before")]
    [InlineData("own store after")]
    public async Task Another_store_stays_and_is_refused_for_fenced_answers(string how)
    {
        await using var locks = new InMemoryLockProvider();
        var services = new ServiceCollection().AddSingleton<ILockProvider>(locks);
        if (how != "own store after")
            services.AddSingleton(_ => locks.Answers);
        services.AddFencing<ShopDb>(options => options.StoreAnswers = how != "declined");
        if (how == "own store after")
            services.AddSingleton(locks.Answers);
        await using var provider = services.BuildServiceProvider();

        provider.GetRequiredService<IAnswerStore>().ShouldBeSameAs(locks.Answers);
        Should.Throw<InvalidOperationException>(() => Fenced.CheckAnswerStore(provider, locks.Answers)).Message.ShouldContain("read another IAnswerStore");
    }

    [Fact]
    public void Without_StoreAnswers_and_RemoveOldRows_nothing_is_registered_for_them() =>
        new ServiceCollection().AddFencing<ShopDb>(options => options.StoreAnswers = false)
            .ShouldNotContain(service => service.ServiceType == typeof(IAnswerStore) || service.ServiceType == typeof(IHostedService));

    [Fact]
    public void A_missing_AddFencing_is_named() => Refusal<ShopDb>(new ServiceCollection()).ShouldContain("services.AddFencing<ShopDb>()");

    [Fact]
    public void A_missing_context_is_named() => Refusal<ShopDb>(new ServiceCollection().AddFencing<ShopDb>()).ShouldContain("Call AddDbContext");

    [Fact]
    public void A_missing_AddLockingTables_is_named() =>
        Refusal<DbContext>(new ServiceCollection().AddFencing<DbContext>().AddDbContext<DbContext>(options => options.UseSqlite().AmongMany()))
            .ShouldContain("Call modelBuilder.AddLockingTables()");

    [Fact]
    public void A_context_that_ignores_the_options_of_the_container_is_told_to_call_UseFencing() =>
        Refusal<SelfMadeDb>(new ServiceCollection().AddFencing<SelfMadeDb>().AddDbContext<SelfMadeDb>()).ShouldContain("call UseFencing()");

    [Fact]
    public async Task The_start_fails_if_GuardOwnTransactions_does_not_reach_the_context()
    {
        await using var services = new ServiceCollection().AddDbContext<SelfMadeDb>()
            .AddFencing<SelfMadeDb>(options => options.GuardOwnTransactions = true).BuildServiceProvider();

        (await Should.ThrowAsync<InvalidOperationException>(() => services.GetRequiredService<IHostedService>().StartAsync(CancellationToken.None)))
            .Message.ShouldContain("Give it a constructor that takes DbContextOptions<SelfMadeDb>");
    }

    [Fact]
    public void A_required_column_that_a_loop_has_added_is_named() =>
        Refusal<AuditedDb>(new ServiceCollection().AddFencing<AuditedDb>().AddDbContext<AuditedDb>(options => options.UseSqlite().AmongMany()))
            .ShouldContain("has the required column 'Revision'");

    [Fact]
    public void Another_transaction_manager_is_named() => Refusal<ShopDb>(new ServiceCollection().AddFencing<ShopDb>()
        .AddDbContext<ShopDb>(options => options.UseSqlite().AmongMany().ReplaceService<IDbContextTransactionManager, OtherManager>()))
            .ShouldContain("has registered OtherManager");

    [Fact]
    public void A_transaction_manager_of_an_earlier_extension_is_reported()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        using var services = new ServiceCollection().AddSingleton<ILoggerFactory>(log)
            .AddDbContext<ShopDb>(options =>
                ((IDbContextOptionsBuilderInfrastructure)options.UseSqlite().AmongMany()).AddOrUpdateExtension(new OtherExtension()))
            .AddFencing<ShopDb>().BuildServiceProvider();

        Fenced.CheckSetUp(services);

        log.Count("OtherManager of ShopDb").ShouldBe(1);
    }

    [Fact]
    public void A_context_that_needs_a_request_does_not_stop_the_start()
    {
        using var services = new ServiceCollection().AddFencing<ShopDb>().AddDbContext<ShopDb>(_ => throw new InvalidOperationException("No tenant."))
            .BuildServiceProvider();

        Should.NotThrow(() => Fenced.CheckSetUp(services));
    }

    [Fact]
    public void The_InMemory_provider_is_refused()
    {
        using var db = new ShopDb(new DbContextOptionsBuilder<ShopDb>().UseInMemoryDatabase("shop").AmongMany().Options);
        const string Reason = "does not support the provider 'Microsoft.EntityFrameworkCore.InMemory'. Use PostgreSQL";

        Should.Throw<InvalidOperationException>(() => db.GuardAsync(FakeLease.New())).Message.ShouldContain(Reason);
        Refusal<ShopDb>(new ServiceCollection().AddFencing<ShopDb>().AddDbContext<ShopDb>(options => options.UseInMemoryDatabase("shop").AmongMany()))
            .ShouldContain(Reason);
    }

    [Fact]
    public void Options_are_set_once()
    {
        var services = new ServiceCollection().AddFencing<ShopDb>();

        services.AddFencing<ShopDb>().Count(service => service.ServiceType == typeof(IAnswerStore)).ShouldBe(1);
        Should.Throw<InvalidOperationException>(() => services.AddFencing<ShopDb>(_ => { })).Message.ShouldContain("first call");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(99)]
    [InlineData(86_400_001)]
    public void An_idle_limit_outside_its_range_is_refused(int milliseconds)
    {
        var limit = TimeSpan.FromMilliseconds(milliseconds);

        Should.Throw<ArgumentOutOfRangeException>(() => new DbContextFencingOptions { IdleLimit = limit }).ParamName.ShouldBe("IdleLimit");
        Should.Throw<ArgumentOutOfRangeException>(() => new DbContextOptionsBuilder().UseFencing(limit)).ParamName.ShouldBe("idleLimit");
    }

    [Fact]
    public async Task A_database_that_does_not_answer_is_an_outage()
    {
        using var deaf = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        deaf.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var closed = new TestDatabase(Provider.PostgreSql, $"Host=127.0.0.1;Port={((IPEndPoint)deaf.LocalEndPoint!).Port};Username=shop");
        foreach (var database in new[] { closed, closed with { Retries = true } })
        {
            await using var services = new ServiceCollection().AddFencing<ShopDb>().AddDbContext<ShopDb>(database.Configure).BuildServiceProvider();

            await Should.ThrowAsync<Npgsql.NpgsqlException>(() => Fenced.RunAsync(services, _ => Task.FromResult(0)));
            await Should.ThrowAsync<LockUnavailableException>(() => services.GetRequiredService<IAnswerStore>().FindAsync("key").AsTask());
        }
    }

    private static string Refusal<TContext>(IServiceCollection services)
        where TContext : DbContext
    {
        using var provider = services.BuildServiceProvider();
        return Should.Throw<InvalidOperationException>(() => ((IFencedWork)new FencedAttribute<TContext>()).CheckSetUp(provider)).Message;
    }

    private sealed class AuditedDb(DbContextOptions<AuditedDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            foreach (var type in modelBuilder.AddLockingTables().Model.GetEntityTypes())
                type.AddProperty("Revision", typeof(int));
        }
    }

    private sealed class SelfMadeDb : DbContext
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) => optionsBuilder.UseSqlite().AmongMany();

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddLockingTables();
    }
}

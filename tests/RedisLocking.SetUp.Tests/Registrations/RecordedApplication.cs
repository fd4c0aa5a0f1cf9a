using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Jobs;
using RedisLocking.Testing;
using static RedisLocking.SetUp.Tests.Registrations.StartupScenario;

namespace RedisLocking.SetUp.Tests.Registrations;

/// <summary>Runs a <see cref="StartupScenario"/>, and records each call to the application's factories, constructors and options callbacks.</summary>
internal sealed class RecordedApplication(StartupScenario scenario, bool usesLibrary) : IHostedService
{
    private readonly ConcurrentQueue<string> _calls = new();
    private IServiceProvider? _root;

    /// <summary>Gets all calls, each with the kind of service provider that it received.</summary>
    public IEnumerable<string> Calls => _calls;

    /// <summary>Gets the sorted calls that preceded the first hosted service.</summary>
    public string[] EarlyCalls { get; private set; } = [];

    public static void UseContext<TContext>(IServiceProvider services)
        where TContext : DbContext
    {
        using var scope = services.CreateScope();
        _ = scope.ServiceProvider.GetRequiredService<TContext>().Model;
    }

    /// <summary>Starts the host, uses both contexts, and stops the host.</summary>
    public async Task RunAsync(Action<IServiceProvider>? beforeStart = null)
    {
        var host = scenario.IsWebApplication ? BuildWebApplication() : new HostBuilder().ConfigureServices(Register).Build();
        await using var disposal = (IAsyncDisposable)host;
        _root = host.Services.GetRequiredService<IServiceProvider>();
        if (scenario.UsesContextBeforeStart)
            UseContext<FencedDb>(_root);
        beforeStart?.Invoke(_root);

        await host.StartAsync();
        UseContext<FencedDb>(_root);
        UseContext<OtherDb>(_root);
        await host.StopAsync();
    }

    Task IHostedService.StartAsync(CancellationToken cancellationToken)
    {
        EarlyCalls = [.. _calls.Order(StringComparer.Ordinal)];
        return Task.CompletedTask;
    }

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private WebApplication BuildWebApplication()
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0", "--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.ClearProviders();
        Register(builder.Services);
        return builder.Build();
    }

    private void Register(IServiceCollection services)
    {
        services.AddSingleton(this).AddSingleton<IHostedService>(this);
        Action[] steps =
        [
            () => AddContext<FencedDb>(services, scenario.FencedContext),
            () => AddContext<OtherDb>(services, scenario.OtherContext),
            () => AddApplicationServices(services),
            () => AddLocks(services),
            () => AddFence(services),
            () => AddBackgroundWork(services),
        ];
        new Random(scenario.Seed).Shuffle(steps);
        foreach (var step in steps)
            step();
    }

    private void AddApplicationServices(IServiceCollection services)
    {
        AddOptions<DatabaseSettings>(services);
        AddOptions<LockPolicies>(services);
        AddOptions<LockingOptions>(services);
        AddOptions<RedisLockOptions>(services);
        AddOptions<JobSchedulerOptions>(services);
        AddOptions<FencingCleanupOptions>(services);
        services.AddScoped(CreateFactory(_ => new Job()));
        services.AddSingleton(CreateFactory(_ => new Leader()));
        if (!scenario.HasFencedRequests)
            return;

        services.AddTransient(CreateFactory<MediatR.IRequestHandler<Order>>(_ => throw new NotSupportedException()));
        services.AddTransient(CreateFactory<MediatR.IRequestHandler<Refund>>(_ => throw new NotSupportedException()));
    }

    private void AddLocks(IServiceCollection services)
    {
        if (!usesLibrary)
            return;

        services.AddRedisLocks();
        if (scenario.UsesTestLocking)
            services.AddTestLocking();
        else
            services.AddSingleton(CreateFactory<ILockProvider>(_ => new TestLocks()));
    }

    private void AddFence(IServiceCollection services)
    {
        if (usesLibrary)
            services.AddFence<FencedDb>();
    }

    private void AddBackgroundWork(IServiceCollection services)
    {
        if (usesLibrary && scenario.HasJob)
            services.AddCronJob<Job>("job", "0 0 1 1 *");
        if (usesLibrary && scenario.HasElection)
            services.AddLeaderElectedService<Leader>("leader");
    }

    private void AddContext<TContext>(IServiceCollection services, ContextKind kind)
        where TContext : DbContext
    {
        _ = kind switch
        {
            ContextKind.Scoped => services.AddDbContext<TContext>(Configure),
            ContextKind.Singleton => services.AddDbContext<TContext>(Configure, ServiceLifetime.Singleton),
            ContextKind.SingletonOptions => services.AddDbContext<TContext>(Configure, optionsLifetime: ServiceLifetime.Singleton),
            ContextKind.Pool => services.AddDbContextPool<TContext>(Configure),
            ContextKind.Factory => services.AddDbContextFactory<TContext>(Configure),
            ContextKind.PooledFactory => services.AddPooledDbContextFactory<TContext>(Configure).AddScoped(CreateFactory(CreateContext)),
            ContextKind.TransientFactoryMethod => services.AddDbContextFactory<TContext>(Configure).AddTransient(CreateFactory(CreateContext)),
            _ => services.AddScoped<TContext>().AddScoped(BuildOptions),
        };

        static TContext CreateContext(IServiceProvider provider) => provider.GetRequiredService<IDbContextFactory<TContext>>().CreateDbContext();

        void Configure(IServiceProvider provider, DbContextOptionsBuilder options)
        {
            Record($"{typeof(TContext).Name} options", provider);
            options.UseSqlite(provider.GetRequiredService<IOptions<DatabaseSettings>>().Value.ConnectionString);
            options.ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning));
        }

        DbContextOptions<TContext> BuildOptions(IServiceProvider provider)
        {
            var builder = new DbContextOptionsBuilder<TContext>();
            Configure(provider, builder);
            foreach (var configuration in provider.GetServices<IDbContextOptionsConfiguration<TContext>>())
                configuration.Configure(provider, builder);
            return builder.Options;
        }
    }

    private void AddOptions<TOptions>(IServiceCollection services)
        where TOptions : class =>
        services.AddOptions<TOptions>().Configure<IServiceProvider>((_, provider) => Record($"{typeof(TOptions).Name} callback", provider));

    private Func<IServiceProvider, T> CreateFactory<T>(Func<IServiceProvider, T> create) => provider =>
    {
        Record($"{typeof(T).Name} factory", provider);
        return create(provider);
    };

    private void Record(string call, IServiceProvider provider) => _calls.Enqueue($"{call} ({(provider == _root ? "root" : "scope")})");

    internal abstract class RecordedDb : DbContext
    {
        protected RecordedDb(DbContextOptions options, IServiceProvider provider)
            : base(options) =>
            provider.GetRequiredService<RecordedApplication>().Record($"{GetType().Name} constructor", provider);
    }

    internal sealed class FencedDb(DbContextOptions<FencedDb> options, IServiceProvider provider) : RecordedDb(options, provider)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddLockingTables();
    }

    internal sealed class Leader : ILeaderElectedService
    {
        public Task ExecuteAsync(ILeadership leadership, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    [Locked("order"), Fenced<FencedDb>]
    internal sealed record Order : MediatR.IRequest;

    [Locked("order"), Fenced]
    internal sealed record Refund : MediatR.IRequest;

    private sealed class OtherDb(DbContextOptions<OtherDb> options, IServiceProvider provider) : RecordedDb(options, provider);

    private sealed class Job : ICronJob
    {
        public Task RunAsync(JobRun run, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class DatabaseSettings
    {
        public string ConnectionString { get; } = "Data Source=:memory:";
    }
}

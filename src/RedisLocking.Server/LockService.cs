using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Logging;
using RedisLocking.Diagnostics;
using RedisLocking.Server.ApiDescription;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Changes;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Contention;
using RedisLocking.Server.Dashboard;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Elections;
using RedisLocking.Server.Events;
using RedisLocking.Server.Jobs;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Locks;
using RedisLocking.Server.Names;
using RedisLocking.Server.Overview;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Reserve;
using RedisLocking.Server.Sequences;
using RedisLocking.Server.Settings;
using RedisLocking.Server.Shutdown;
using RedisLocking.Server.Status;
using RedisLocking.Server.Stores;
using RedisLocking.Server.Telemetry;
using RedisLocking.Server.Transactions;
using RedisLocking.Server.Values;

namespace RedisLocking.Server;

/// <summary>Creates the web application of the lock service.</summary>
internal static class LockService
{
    /// <summary>The time that the remaining requests get to complete during shutdown, after the drain delay.</summary>
    private static readonly TimeSpan ShutdownGracePeriod = TimeSpan.FromSeconds(30);

    /// <summary>Builds and configures the application.</summary>
    /// <param name="args">The command-line arguments.</param>
    /// <param name="overrideServices">A callback with which tests replace services.</param>
    public static WebApplication Create(string[] args, Action<IServiceCollection>? overrideServices = null)
    {
        var builder = CreateBuilder(args);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = LimitServices.MaxBodySize;
            kestrel.Limits.MaxRequestBufferSize = LimitServices.MaxBufferSize;
        });
        builder.WebHost.UseSockets(sockets => sockets.MaxReadBufferSize = LimitServices.MaxBufferSize);
        var unknownNames = ServiceSettings.CheckAndNormalize(builder.Configuration);
        builder.AddStore();
        AddServices(builder.Services);
        var metricsPort = AddTelemetry(builder);
        overrideServices?.Invoke(builder.Services);

        var app = builder.Build();
        ServiceSettings.ValidateOptions(app.Services);
        if (metricsPort is { } port)
            app.UseMetrics(port);
        UsePipeline(app);
        MapEndpoints(app);
        LogSettings(app, unknownNames);
        return app;
    }

    private static WebApplicationBuilder CreateBuilder(string[] args)
    {
        try
        {
            // The content files are in the assembly's directory, regardless of the working directory.
            return WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
        }
        catch (InvalidDataException malformedFile)
        {
            // The outer message identifies the settings file, and the innermost one describes the error.
            throw ServiceSettings.CreateException([$"{malformedFile.Message} {malformedFile.GetBaseException().Message}"]);
        }
    }

    private static void AddServices(IServiceCollection services)
    {
        services.AddSingleton(TimeProvider.System);
        services.AddSingleton<IExternalScopeProvider, RedactingScopeProvider>();
        AddServiceOptions(services);
        AddApiKeyServices(services);
        AddRequestServices(services);
        AddMonitoringServices(services);
        services.AddLimits();
        AddReadinessServices(services);
        AddHttpServices(services);
    }

    private static void AddServiceOptions(IServiceCollection services)
    {
        services.AddOptions<AccessOptions>()
            .Configure<IConfiguration>((access, configuration) => access.Read(configuration.GetSection(ServiceOptions.Section)))
            .ValidateOnStart();
        services.AddSingleton<IValidateOptions<AccessOptions>, AccessOptionsValidator>();
        services.AddOptions<ServiceOptions>().BindConfiguration(ServiceOptions.Section).ValidateOnStart();
        services.AddSingleton<IValidateOptions<ServiceOptions>, ServiceOptionsValidator>();
        services.AddOptions<HostOptions>()
            .Configure<IOptions<ServiceOptions>>((host, service) => host.ShutdownTimeout = service.Value.DrainDelay + ShutdownGracePeriod);
    }

    private static void AddApiKeyServices(IServiceCollection services)
    {
        services.AddSingleton<ApiKeyRing>();
        services.AddSingleton<HostNameGuard>();
        services.AddSingleton<CrossOriginGuard>();
        services.AddHostedService<ApiKeysFile>();

        // AddAuthentication would add Data Protection, which writes unused keys and logs a warning on a read-only disk.
        services.AddWebEncoders().AddAuthenticationCore(authentication => authentication.DefaultScheme = ApiKeyHandler.SchemeName);
        new AuthenticationBuilder(services).AddScheme<AuthenticationSchemeOptions, ApiKeyHandler>(ApiKeyHandler.SchemeName, configureOptions: null);
        var authorization = services.AddAuthorizationBuilder();
        foreach (var scope in Scopes.All)
            authorization.AddPolicy(scope, policy => policy.RequireClaim(CallerClaims.Scope, scope));
        authorization.AddPolicy(JobEndpoints.LockOrReadPolicy, policy => policy.RequireClaim(CallerClaims.Scope, Scopes.Lock, Scopes.Read));
    }

    private static void AddRequestServices(IServiceCollection services)
    {
        services.AddSingleton<UnreadInput>();
        services.AddSingleton<NameNotices>();
        services.AddSingleton<LockCursorProtector>();
        services.AddSingleton<MatcherPolicy, NameHeaderMatcherPolicy>();
        services.AddSingleton<WaitingRequests>();
        services.AddSingleton<Cleanups>();
        services.AddHostedService(provider => provider.GetRequiredService<Cleanups>());
        services.AddSingleton<UnusedLeaseReleaser>();
        services.AddSingleton<AcquireHandler>();
        services.AddSingleton<IdempotentRelease>();
        services.AddLockObserver<RateLimitExemptions>();
        services.AddSingleton<ForcedReleases>();
        services.AddSingleton<OutageLog>();
        services.AddSingleton<LeaderStream>();
        services.AddSingleton<ChangeStream>();
        services.AddSingleton<IdempotentAcquireHandler>();
        services.AddLockObserver<RecordCompactor>();
        services.AddHostedService(provider => provider.GetRequiredService<RecordCompactor>());
    }

    private static void AddMonitoringServices(IServiceCollection services)
    {
        services.AddLockObserver<EventFeed>();
        services.AddLockObserver<EventHistory>();
        services.AddLockObserver<LockIndex>();
        services.AddSingleton<ContentionTable>();
        services.AddSingleton<ILockMessageObserver>(provider => provider.GetRequiredService<ContentionTable>());
        services.AddSingleton<LockEvents>();
        services.AddSingleton<LossDetector>();
        services.AddHostedService<LossCounter>();
        services.AddSingleton<LockSurvey>();
        services.AddSingleton<LockOverview>();
        services.AddSingleton<WaitCache>();
        services.AddHostedService<LockPoller>();
    }

    private static void AddReadinessServices(IServiceCollection services)
    {
        services.AddSingleton<Draining>();
        services.AddHostedService(provider => provider.GetRequiredService<Draining>());
        services.AddSingleton<StoreHealth>();
        services.AddHealthChecks()
            .AddCheck<StoreHealth>("store", tags: [StatusEndpoints.ReadyTag])
            .AddCheck<DrainingHealthCheck>("draining", tags: [StatusEndpoints.ReadyTag]);
    }

    private static void AddHttpServices(IServiceCollection services)
    {
        services.ConfigureHttpJsonOptions(json =>
        {
            // Request bodies are parsed strictly, and this setting makes the OpenAPI document match.
            json.SerializerOptions.NumberHandling = JsonNumberHandling.Strict;
            IJsonTypeInfoResolver[] resolvers =
            [
                LocksJson.Default, LeasesJson.Default, ElectionsJson.Default, JobsJson.Default, EventsJson.Default, ContentionJson.Default,
                StatusJson.Default, SequencesJson.Default, TransactionsJson.Default, ValuesJson.Default, ChangesJson.Default,
            ];
            foreach (var resolver in resolvers)
                json.SerializerOptions.TypeInfoResolverChain.Insert(0, resolver);
        });
        services.AddProblemDetails(problems => problems.CustomizeProblemDetails = CompleteProblemDetails);
        services.AddExceptionHandler<ServiceExceptionHandler>();
        services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true);
        services.AddOpenApi(options => ServiceDocument.Describe(options)); // With a method group, the generator would omit the XML comments.
    }

    /// <summary>Gives the error responses that the framework creates the problem type and the detail that correspond to their status code.</summary>
    private static void CompleteProblemDetails(ProblemDetailsContext context)
    {
        var problem = context.ProblemDetails;
        var status = context.HttpContext.Response.StatusCode;
        var serviceTypePrefix = ProblemCodes.GetTypeUri("");
        var hasServiceType = problem.Type is { } type && type.StartsWith(serviceTypePrefix, StringComparison.Ordinal);
        if (!hasServiceType)
            problem.Type = ProblemCodes.GetTypeUri(ProblemCodes.FromStatus(status));
        problem.Detail ??= AccessDetail.Find(context.HttpContext);
        problem.Detail ??= ProblemCodes.GetDefaultDetail(status);
    }

    /// <summary>Registers the telemetry services, and configures the web server to listen on the metrics port.</summary>
    /// <returns>The metrics port, or null if there is none.</returns>
    private static int? AddTelemetry(WebApplicationBuilder builder)
    {
        builder.Services.AddSingleton<ServiceMetrics>();
        builder.Services.AddSingleton<LockMetrics>(); // Through the meter factory, it shares the engine's instruments.
        builder.Services.AddSingleton(provider => new MetricListener(TelemetrySources.Meters, provider.GetRequiredService<IMeterFactory>()));
        builder.Services.AddOtlpExport(builder.Configuration);
        var port = MetricsPort.FindPort(builder.Configuration);
        if (port is { } metricsPort)
            builder.ListenOn(metricsPort);
        return port;
    }

    private static void AddLockObserver<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(this IServiceCollection services)
        where T : class, ILockObserver
    {
        services.AddSingleton<T>();
        services.AddSingleton<ILockObserver>(provider => provider.GetRequiredService<T>());
    }

    private static void UsePipeline(WebApplication app)
    {
        app.Use(app.Services.GetRequiredService<ServiceMetrics>().CountUnavailableAsync);
        app.Use(app.Services.GetRequiredService<Draining>().CloseConnectionsAsync);
        app.UseExceptionHandler();
        app.UseStatusCodePages();
        app.Use(app.Services.GetRequiredService<HostNameGuard>().InvokeAsync);
        if (app.Services.GetRequiredService<IOptions<ServiceOptions>>().Value.PathBase is { Length: > 0 } path)
            app.UsePathBase(path.TrimEnd('/'));
        app.UseRouting();
        app.UseAuthentication();
        var exemptions = app.Services.GetRequiredService<RateLimitExemptions>();
        app.UseWhen(context => !exemptions.TryExempt(context), limited => limited.UseRateLimiter());
        app.UseAuthorization();
        app.Use(app.Services.GetRequiredService<CrossOriginGuard>().InvokeAsync);
        app.Use(app.Services.GetRequiredService<UnreadInput>().InvokeAsync);
    }

    private static void MapEndpoints(WebApplication app)
    {
        // By default, a route reads no query parameters. A route that does overrides this empty list.
        var api = app.MapGroup("/v1").WithMetadata(new QueryNames());
        api.MapLocks();
        api.MapLeases();
        api.MapElections();
        api.MapJobs();
        api.MapEvents();
        api.MapContention();
        api.MapOverview();
        api.MapWaits();
        api.MapStatus();
        var metered = api.MapMetered();
        metered.MapValues();
        metered.MapValueListing();
        metered.MapChanges();
        metered.MapTransactions();
        metered.MapSequences();
        app.MapProbes();
        app.MapOpenApi();
        app.MapDashboard();
    }

    private static void LogSettings(WebApplication app, IEnumerable<string> unknownNames)
    {
        foreach (var name in unknownNames)
            app.Logger.UnknownSetting(name);
        foreach (var keyWarning in app.Services.GetRequiredService<ApiKeyRing>().Warnings)
            app.Logger.ApiKeyWarning(keyWarning);
        if (!app.Services.GetRequiredService<StoreKind>().IsRedis)
            LogInMemory(app);
        if (app.Services.GetRequiredService<ApiKeyRing>().AllowsAnonymous)
            app.Logger.AnonymousAccessAllowed();
    }

    private static void LogInMemory(WebApplication app)
    {
        var similarSettings = string.Join(", ", SimilarSettings.FindConnectionStrings(app.Configuration));
        if (similarSettings.Length == 0)
            app.Logger.UsingInMemoryStore();
        else
            app.Logger.InMemoryDespiteSimilarSettings(similarSettings);
    }
}

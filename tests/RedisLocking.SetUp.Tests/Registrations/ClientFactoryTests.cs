using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.SetUp.Tests.Registrations;

/// <summary>Verifies that the application starts even if its Redis client factory throws or blocks while Redis is unavailable.</summary>
[Tier.Redis]
public sealed class ClientFactoryTests : IAsyncLifetime
{
    private readonly Work _work = new();
    private RedisServer _redis = null!;
    private volatile bool _isRedisUnavailable = true;

    public async ValueTask InitializeAsync() => _redis = await RedisServer.StartAsync();

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Endpoints_work_once_the_client_factory_succeeds(bool placesMiddleware)
    {
        await using var app = await StartAsync(services => services.AddSingleton(Connect).AddRedisLocks(connectionName: null, UseLongDeadline), built =>
        {
            if (placesMiddleware)
                built.UseIdempotency().UseLocking();
            MapEndpoints(built);
        });
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()), DefaultRequestHeaders = { { "Idempotency-Key", "one" } } };

        // Until the factory succeeds, only the endpoint that needs no lock works.
        (await GetStatusesAsync()).ShouldBe([HttpStatusCode.OK, HttpStatusCode.InternalServerError, HttpStatusCode.InternalServerError]);
        _isRedisUnavailable = false;
        (await GetStatusesAsync()).ShouldAllBe(status => status == HttpStatusCode.OK);

        async Task<HttpStatusCode[]> GetStatusesAsync() => [await PostAsync("plain"), await PostAsync("locked"), await PostAsync("idempotent")];

        async Task<HttpStatusCode> PostAsync(string path) => (await http.PostAsync(path, content: null)).StatusCode;
    }

    [Fact]
    public async Task Job_runs_once_the_client_factory_succeeds()
    {
        await using var app = await StartAsync(
            services => services.AddSingleton(Connect).AddRedisLocks(connectionName: null).AddCronJob<Work>("report", "* * * * * *"));

        _isRedisUnavailable = false;
        await _work.HasRun.WithTestTimeout();
    }

    [Fact]
    public async Task Leader_is_elected_once_the_client_factory_succeeds()
    {
        await using var app = await StartAsync(
            services => services.AddKeyedRedisLocking("own", Connect).AddLeaderElectedService<Work>("leader", options => options.ProviderKey = "own"));

        _isRedisUnavailable = false;
        await _work.HasRun.WithTestTimeout();
    }

    [Fact]
    [Tier.System]
    public async Task Startup_does_not_wait_for_a_blocking_client_factory()
    {
        var connected = new TaskCompletionSource<IConnectionMultiplexer>();

        await using var app = await StartAsync(
            services => services.AddSingleton(_ => connected.Task.GetAwaiter().GetResult()).AddRedisLocks(connectionName: null)
                .AddCronJob<Work>("report", "@daily").AddLeaderElectedService<Work>("leader"),
            MapEndpoints);

        connected.SetCanceled(); // Unblocks the factory.
    }

    [Fact]
    public async Task Startup_fails_for_an_invalid_endpoint_even_if_Redis_is_unavailable() =>
        await Should.ThrowAsync<InvalidOperationException>(
            () => StartAsync(
                services => services.AddSingleton(Connect).AddRedisLocks(connectionName: null),
                app => app.MapPost("/", () => "").RequireLock("{")));

    [Fact]
    public async Task Startup_fails_for_an_invalid_job_if_the_client_is_already_connected()
    {
        _isRedisUnavailable = false;

        // The job's TTL exceeds RestartHoldOff. Resolving the provider before startup connects the client.
        await Should.ThrowAsync<ArgumentException>(() => StartAsync(
            services => services.AddSingleton(Connect).AddRedisLocks(connectionName: null, options => options.RestartHoldOff = TimeSpan.FromMinutes(1))
                .AddCronJob<Work>("report", "@daily", options => options.Lease = new LeaseOptions { Ttl = TimeSpan.FromHours(1) }),
            app => app.Services.GetRequiredService<ILockProvider>()));
    }

    private static void UseLongDeadline(RedisLockOptions options) => options.OperationDeadline = TestTimeouts.ServerCall;

    private static void MapEndpoints(WebApplication app)
    {
        app.MapPost("/plain", () => "");
        app.MapPost("/locked", () => "").RequireLock("a");
        app.MapPost("/idempotent", () => "").RequireIdempotency();
    }

    private IConnectionMultiplexer Connect(IServiceProvider services) =>
        _isRedisUnavailable ? throw new IOException("Redis is unavailable.") : ConnectionMultiplexer.Connect(_redis.ConnectionString);

    private async Task<WebApplication> StartAsync(Action<IServiceCollection> add, Action<WebApplication>? map = null)
    {
        var builder = WebApplication.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        add(builder.Services.AddSingleton(_work));
        var app = builder.Build();
        map?.Invoke(app);
        try
        {
            await Task.Run(() => app.StartAsync()).WithTestTimeout();
            return app;
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }
    }

    private sealed class Work : ICronJob, ILeaderElectedService
    {
        private readonly TaskCompletionSource _hasRun = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task HasRun => _hasRun.Task;

        public Task RunAsync(JobRun run, CancellationToken cancellationToken) => RecordRunAsync();

        public Task ExecuteAsync(ILeadership leadership, CancellationToken cancellationToken) => RecordRunAsync();

        private Task RecordRunAsync()
        {
            _hasRun.TrySetResult();
            return Task.CompletedTask;
        }
    }
}

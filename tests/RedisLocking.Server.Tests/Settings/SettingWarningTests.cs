using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Optimistic;
using RedisLocking.Server.Stores;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Settings;

[Tier.System]
public sealed class SettingWarningTests(SpellingServerFixture redis) : IClassFixture<SpellingServerFixture>, IDisposable
{
    private const int InMemoryWarningEventId = 1;

    private readonly RecordedLog _log = new(LogLevel.Warning);

    private string Connection => $"Redis:ConnectionString={redis.Server.ConnectionString}";

    // Without API keys, the service always warns that it's open.
    private IReadOnlyList<string> Warnings => [.. _log.Lines.Where(line => !line.StartsWith("The service allows anonymous access", StringComparison.Ordinal))];

    public void Dispose() => _log.Dispose();

    public static TheoryData<string, string> Spellings => SettingSpelling.Rows;

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Service_reads_the_intended_value_or_reports_the_setting(string name, string value)
    {
        var spelling = SettingSpelling.Find(name, value);
        try
        {
            await using var app = Create(Connection, "Redis:OperationDeadline=20s", $"Redis:{name}={spelling.GetValue(redis.Server)}");
            var locks = app.Services.GetRequiredService<ILockProvider>();
            var messages = Warnings;
            var options = app.Services.GetRequiredService<IOptions<RedisLockOptions>>().Value;
            var actual = typeof(RedisLockOptions).GetProperty(name)?.GetValue(options)?.ToString();
            if (spelling.Expected == SettingSpelling.Connected)
            {
                await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
                actual = SettingSpelling.Connected;
            }

            spelling.Verify(actual, messages, name);
        }
        catch (OptionsValidationException error)
        {
            spelling.Verify(actual: null, [.. error.Failures], name);
        }
    }

    [Fact]
    public async Task Quoted_prefix_logs_one_warning()
    {
        await using var app = Create(Connection, "Store:KeyPrefix='values'");

        ResolveStores(app);

        Warnings.ShouldHaveSingleItem().ShouldContain("KeyPrefix is <'values'>, including the quotes");
    }

    [Fact]
    public async Task Settings_of_the_Helm_chart_log_no_warning()
    {
        await using var app = Create(
            Connection, "REDIS_PASSWORD=x", "Service:DrainDelay=00:00:10", "Service:MaxWaiting=10000", "Service:RequestsPerSecond=10000",
            "Service:MaxWait=00:01:00", "Service:PathBase=/locks", "Redis:KeyPrefix=shop", "Redis:Ttl=30s", "Redis:OperationDeadline=00:00:02",
            "Redis:ReplicaAcks=1", "Redis:RestartHoldOff=1m", "Store:MemoryLimit=75%");

        ResolveStores(app);

        Warnings.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("REDIS_URL", "redis://default:secret@cache")]
    [InlineData("Redis_ConnectionString", "cache,password=secret")]
    [InlineData("RedisLocking:ConnectionString", "cache,password=secret")]
    [InlineData("ConnectionStrings:Cache", "cache,password=secret")]
    [InlineData("Redis:ConnectionString", "")]
    public async Task In_memory_warning_mentions_a_similar_setting_without_its_value(string name, string value)
    {
        await using var app = Create($"{name}={value}", "REDIS_SERVICE_HOST=10.0.0.1");

        var warning = Warnings.ShouldHaveSingleItem();
        warning.ShouldContain($" {name}");
        warning.ShouldContain("These similar settings");
        warning.ShouldNotContain("secret");
        warning.ShouldNotContain("REDIS_SERVICE_HOST");
        _log.CountEvent(InMemoryWarningEventId).ShouldBe(1);
    }

    [Fact]
    public async Task Service_uses_a_reloaded_password_for_all_of_its_connections()
    {
        using var password = await RotatingPassword.CreateAsync(redis.Server);
        await using var service = await TestService.StartAsync([$"Redis:ConnectionString={GetConnectionString()}", .. TestService.LongDeadlines]);
        var configuration = (IConfigurationRoot)service.Services.GetRequiredService<IConfiguration>();
        var store = service.Services.GetRequiredService<IVersionedStore>();

        await password.ChangeAsync();
        ((IConfigurationBuilder)configuration).AddInMemoryCollection([new("Redis:ConnectionString", GetConnectionString())]);

        // Close the existing connections, so that the service must authenticate again.
        await redis.Server.CliAsync("CLIENT", "KILL", "USER", RotatingPassword.User);

        await Eventually.BecomesTrueAsync(IsWorkingAsync, "all connections use the new password");

        string GetConnectionString() => $"{redis.Server.Endpoint},user={RotatingPassword.User},password=\"{password.Current}\"";

        async Task<bool> IsWorkingAsync()
        {
            try
            {
                await store.GetAsync<string>("key");
                await using var lease = await service.Services.GetRequiredService<ILockProvider>().Mutex(Guid.NewGuid().ToString()).AcquireAsync(TimeSpan.Zero);
                await service.Services.GetRequiredService<StoreConnection>().ExecuteAsync(client => client.GetDatabase().PingAsync(), default);
                return true;
            }
            catch (Exception error) when (error is LockException or StoreUnavailableException || StoreConnection.IsUnavailable(error))
            {
                return false;
            }
        }
    }

    // Some warnings are logged only when the lock provider or the store is created.
    private static void ResolveStores(WebApplication app)
    {
        app.Services.GetRequiredService<ILockProvider>();
        app.Services.GetRequiredService<IVersionedStore>();
    }

    private WebApplication Create(params string[] settings) => LockService.Create(
        ["--environment", "Development", .. settings.Select(setting => $"--{setting}")], services => services.AddSingleton<ILoggerFactory>(_log));
}

using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>Simulates one process of the application. Without fencing, it still acquires the same locks.</summary>
internal sealed class Server : IAsyncDisposable
{
    private readonly WarningLog _log = new();

    public Server(TestLocks locks, TestDatabase database, bool hasFencing)
    {
        Locks = locks;
        HasFencing = hasFencing;
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(_log)
            .AddLogging()
            .AddRedisLocks()
            .AddTestLocking(locks)
            .AddDbContextFactory<StoreDb>(options =>
            {
                database.Configure(options);
                options.AddInterceptors(MomentWatcher.Instance).ConfigureWarnings(warnings => warnings.Ignore(RelationalEventId.PendingModelChangesWarning));
            });
        if (hasFencing)
            services.AddFence<StoreDb>();
        Services = ScriptedRequest.AddTo(services).BuildServiceProvider(validateScopes: true);
    }

    public ServiceProvider Services { get; }

    public TestLocks Locks { get; }

    public bool HasFencing { get; }

    /// <summary>Gets the event IDs of the library's warnings. Each is logged only once for a message type.</summary>
    public IReadOnlyCollection<int> Warnings => _log.Ids;

    public bool Holds(string name) => Locks.Held.Contains(name);

    public ValueTask DisposeAsync() => Services.DisposeAsync();
}

using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>One process of the application. Without fencing it takes the same locks.</summary>
internal sealed class Server : IAsyncDisposable
{
    private readonly WarningLog _log = new();

    public Server(TestLocks locks, TestDatabase database, bool hasFencing)
    {
        (Locks, HasFencing) = (locks, hasFencing);
        var services = new ServiceCollection().AddSingleton<ILoggerFactory>(_log).AddLogging().AddTestLocking(locks).AddDbContextFactory<StoreDb>(options =>
        {
            database.Configure(options);
            options.AddInterceptors(MomentWatcher.Instance).ConfigureWarnings(warnings => warnings.Ignore(RelationalEventId.PendingModelChangesWarning));
        });
        if (hasFencing)
            services.AddFencing<StoreDb>(options => options.GuardOwnTransactions = true);
        Services = services.BuildServiceProvider(validateScopes: true);
    }

    public ServiceProvider Services { get; }

    public TestLocks Locks { get; }

    public bool HasFencing { get; }

    /// <summary>The event ids of the library's warnings since the start. It logs each only once for a type of message.</summary>
    public IReadOnlyCollection<int> Warnings => _log.Ids;

    public bool Holds(string name) => Locks.Held.Contains(name);

    public ValueTask DisposeAsync() => Services.DisposeAsync();
}

using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer.Scripted;

/// <summary>
/// The base class for tests that run SqlClient and EF Core's provider against a <see cref="ScriptedEndpoint"/>. After each test, Microsoft's parser
/// validates all SQL that was sent.
/// </summary>
public abstract class ScriptedTest : IAsyncDisposable
{
    private ServiceProvider? _services;
    private AsyncServiceScope _scope;

    private protected ScriptedEndpoint Endpoint { get; } = new();

    protected RecordedLog Log { get; } = new(LogLevel.Warning);

    protected IServiceProvider Scope => _scope.ServiceProvider;

    protected ShopDb Db => Scope.GetRequiredService<ShopDb>();

    public async ValueTask DisposeAsync()
    {
        if (_services is not null)
        {
            await _scope.DisposeAsync();
            await _services.DisposeAsync();
        }

        await Endpoint.DisposeAsync();
        foreach (var request in Endpoint.Requests)
            TransactSqlParser.Parse(request.Sql);
        GC.SuppressFinalize(this);
    }

    /// <summary>Builds the application, and creates the scope of a request. <paramref name="settings"/> is appended to the connection string.</summary>
    protected void Start(Action<DbContextFencingOptions>? fence = null, Action<SqlServerDbContextOptionsBuilder>? provider = null, string settings = "")
    {
        _services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(Log)
            .AddSingleton<TimeProvider>(new ManualTime(DateTimeOffset.UtcNow))
            .AddInMemoryLocking()
            .AddDbContextFactory<ShopDb>(options => options.IgnoreManyProviders().UseSqlServer($"{Endpoint.ConnectionString};{settings}", provider))
            .AddFence<ShopDb>(fence)
            .BuildServiceProvider();
        _scope = _services.CreateAsyncScope();
    }

    protected Task RunLockedAsync(Func<Task> handler) => SendAsync(new Sell(), handler);

    protected Task RunFencedAsync(Func<Task> handler) => SendAsync(new FencedSell(), handler);

    protected Task ReadAsync() => Db.Products.CountAsync();

    protected Task SaveAsync()
    {
        Db.ChangeTracker.Clear();
        Db.Update(new Product { Id = 1 });
        return Db.SaveChangesAsync();
    }

    protected async Task ReadAndSaveAsync()
    {
        await ReadAsync();
        await SaveAsync();
    }

    /// <summary>Makes the statements on the fence table return what they would return after a newer holder has recorded its token.</summary>
    protected void SimulateNewerHolder()
    {
        Endpoint.Reply("record", TdsReply.NoRow);
        Endpoint.Reply("check", TdsReply.NoRow);
        Endpoint.Reply("find-newer", TdsReply.OneRow);
    }

    private Task SendAsync(object message, Func<Task> handler) =>
        Scope.GetRequiredService<IMessageLocks>().RunAsync(message, Scope, _ => handler()).WithTestTimeout();

    [Locked("product:1")]
    private sealed record Sell;

    [Locked("product:1"), Fenced<ShopDb>]
    private sealed record FencedSell;
}

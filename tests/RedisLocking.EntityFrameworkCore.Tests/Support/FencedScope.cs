using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>Represents one scope of an application that has called <c>AddFence</c>, with a new database that other requests can change.</summary>
internal sealed class FencedScope<TContext> : IAsyncDisposable
    where TContext : DbContext
{
    private readonly TestDatabase _database;
    private readonly ServiceProvider _services;
    private readonly AsyncServiceScope _scope;

    public FencedScope(TestDatabase database, Action<DbContextOptionsBuilder>? configure = null)
    {
        _database = database;
        _services = new ServiceCollection().AddSingleton<ILoggerFactory>(Log).AddTestLocking()
            .AddDbContext<TContext>(Configure).AddFence<TContext>().BuildServiceProvider();
        _scope = _services.CreateAsyncScope();

        void Configure(DbContextOptionsBuilder options)
        {
            database.Configure(options);
            configure?.Invoke(options);
        }
    }

    public RecordedLog Log { get; } = new(LogLevel.Warning);

    public TContext Db => _scope.ServiceProvider.GetRequiredService<TContext>();

    /// <summary>Creates the tables and inserts the entities, without tracking them in <see cref="Db"/>.</summary>
    public async Task CreateDatabaseAsync(params object[] entities)
    {
        await Db.Database.EnsureCreatedAsync();
        await ChangeElsewhereAsync(db => db.AddRange(entities));
    }

    public Task RunLockedAsync(Func<Task> handler, bool isFenced = false)
    {
        object message = isFenced ? new FencedEdit() : new Edit();
        return _scope.ServiceProvider.GetRequiredService<IMessageLocks>().RunAsync(message, _scope.ServiceProvider, _ => handler());
    }

    /// <summary>Saves a change through a plain context, as another process would.</summary>
    public async Task ChangeElsewhereAsync(Action<TContext> change)
    {
        await using var db = CreatePlainContext();
        change(db);
        await db.SaveChangesAsync();
    }

    /// <summary>Reads from the database through a plain context.</summary>
    public T Read<T>(Func<TContext, T> read)
    {
        using var db = CreatePlainContext();
        return read(db);
    }

    /// <summary>Records a newer token for the lock of the running handler, as the next holder does while this process is paused.</summary>
    public Task SupersedeLeaseAsync()
    {
        var held = new LockLeaseAccessor().Lease!;
        var newer = new FakeLease(held.Name, held.FencingToken.Value + 1);
        return SeparateAsyncFlow.RunAsync(async () =>
        {
            await using var scope = _services.CreateAsyncScope();
            var db = scope.ServiceProvider.GetRequiredService<TContext>();
            await using var transaction = await db.Database.BeginTransactionAsync();
            await db.GuardAsync(newer);
            await transaction.CommitAsync();
            return newer;
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _scope.DisposeAsync();
        await _services.DisposeAsync();
    }

    private TContext CreatePlainContext() => (TContext)Activator.CreateInstance(typeof(TContext), _database.Options<TContext>().Options)!;
}

/// <summary>Represents the message of <see cref="FencedScope{TContext}.RunLockedAsync"/>.</summary>
[Locked("edit")]
file sealed record Edit;

/// <summary>Represents the same message with <c>[Fenced]</c>.</summary>
[Locked("edit"), Fenced]
file sealed record FencedEdit;

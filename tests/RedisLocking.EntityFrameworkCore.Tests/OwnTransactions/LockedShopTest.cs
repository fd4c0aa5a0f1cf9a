using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.OwnTransactions;

/// <summary>The base class for tests of an application that sends locked messages, by default without <c>[Fenced]</c>.</summary>
public abstract class LockedShopTest(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    private readonly LockLeaseAccessor _leaseAccessor = new();

    protected RecordedLog Log { get; } = new(LogLevel.Warning);

    protected ManualTime Time { get; set; } = new(DateTimeOffset.UtcNow);

    /// <summary>Gets the ID of a second product, which has a separate lock and no row until the test inserts one.</summary>
    protected int OtherProductId => -Id;

    protected TestLocks Locks => Scope.GetRequiredService<TestLocks>();

    protected ILockLease HeldLease => _leaseAccessor.Lease!;

    /// <summary>Gets the lease of a newer holder that acquires the lock while this process is paused.</summary>
    /// <remarks>This is derived from <see cref="HeldLease"/>, so read it inside the handler, even if the test uses it after the request.</remarks>
    protected FakeLease NewerLease => new(HeldLease.Name, HeldLease.FencingToken.Value + 1);

    /// <summary>Builds the application, and sets <see cref="ShopTest.Scope"/> to a new request scope.</summary>
    protected void Start(bool guards = true, TestDatabase? database = null, TimeSpan? idleLimit = null)
    {
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(Log)
            .AddSingleton<TimeProvider>(Time)
            .AddTestLocking()
            .AddDbContextFactory<ShopDb>((database ?? Database).Configure)
            .AddFencing<ShopDb>(options =>
            {
                options.GuardOwnTransactions = guards;
                options.IdleLimit = idleLimit;
            });
        Scope = CreateScope(services);
    }

    protected Task RunLockedAsync(Func<Task> handler, object? message = null) =>
        Scope.GetRequiredService<IMessageLocks>().RunAsync(message ?? new Sell(Id), Scope, _ => handler());

    protected ShopDb NewContext() => DisposeAfterTest(Scope.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContext());

    protected async Task<bool> IsFreeAsync(ILockProvider? locks = null)
    {
        await using var lease = await (locks ?? Scope.GetRequiredService<ILockProvider>()).Mutex($"product:{Id}").TryAcquireAsync();
        return lease is not null;
    }

    [Locked("product:{Id}")]
    protected sealed record Sell(int Id);

    [Locked("product:{Id}", Mode = LockMode.Read)]
    protected sealed record Inspect(int Id);

    [Locked("product:{Id}", Mode = LockMode.Write)]
    protected sealed record Rewrite(int Id);

    [Locked("mail:{Id}", Permits = 2, MinHoldMilliseconds = 600_000)]
    protected sealed record Mail(int Id);

    [Locked("product:{Id}"), Fenced<ShopDb>]
    protected sealed record FencedSell(int Id);
}

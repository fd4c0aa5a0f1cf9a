using Microsoft.Extensions.Logging;
using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;
using RedisLocking.TestSupport;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.Tests.Advice;

/// <summary>The base class for tests that trigger a warning in a request, and then run the request with the change that the warning recommends.</summary>
public abstract class RequestAdviceTest(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    /// <summary>Gets or sets the registration of the fence in the next application.</summary>
    protected Action<IServiceCollection> RegisterFence { get; set; } = services => services.AddFence<ShopDb>();

    protected async Task ShouldWarnAsync(int eventId, Func<Task> request) => (await RunInNewApplicationAsync(request)).CountEvent(eventId).ShouldBe(1);

    /// <summary>Asserts that the request logs no warning, and reduces the stock from 100 to the expected value.</summary>
    protected async Task ShouldWorkAsync(int expectedStock, Func<Task> request)
    {
        (await RunInNewApplicationAsync(request)).Lines.ShouldBeEmpty();
        await StockShouldBeAsync(expectedStock);
    }

    protected async Task InTransactionAsync(Func<Task> work, IsolationLevel level = IsolationLevel.Unspecified)
    {
        await using var transaction = await Db.Database.BeginTransactionAsync(level);
        await work();
        await transaction.CommitAsync();
    }

    // Each application has a separate log, because a warning is written only once to each logger.
    private async Task<RecordedLog> RunInNewApplicationAsync(Func<Task> request)
    {
        await DisposeAfterTest(Database.NewShop()).Database.ExecuteSqlAsync($"UPDATE products SET stock = 100 WHERE id = {Id}");

        var log = new RecordedLog(LogLevel.Warning);
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(log)
            .AddSingleton<TimeProvider>(Time)
            .AddTestLocking()
            .AddDbContextFactory<ShopDb>(Database.Configure);
        RegisterFence(services);
        Scope = CreateScope(services);
        await request();
        return log;
    }
}

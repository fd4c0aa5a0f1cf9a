using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Payments;
using Payments.Charging;
using Payments.Orders;
using Payments.Simulation;
using RedisLocking.Jobs;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests.Payments.InProcess;

/// <summary>Hosts samples/Payments in the test process. The test controls its clock, locks, webhooks and job.</summary>
internal sealed class TestShop : IAsyncDisposable
{
    // In memory, because thousands of commits would otherwise wait for the disk.
    private readonly DirectoryInfo _folder = Directory.CreateDirectory($"/dev/shm/redis-locking-payments-{Guid.NewGuid():N}");
    private readonly WebApplication _app;

    private TestShop()
    {
        Provider = new SimulatedProvider(Clock);
        var checkpoints = new ConnectionCheckpoints();

        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseTestServer(server => server.PreserveExecutionContext = true);
        builder.AddShop();
        builder.Services.AddSimulatedSignIn();
        builder.Services.AddTestLocking(Locks);
        builder.Services.AddProblemDetails();
        builder.Services.AddSingleton<ILoggerFactory>(Log);
        builder.Services.AddSingleton<TimeProvider>(Clock);
        builder.Services.AddScoped<IPaymentProvider>(_ => new ProviderCheckpoints(CreateAdapter(Provider)));
        builder.Services.AddDbContext<OrdersDb>(options => options.UseSqlite($"Data Source={_folder.FullName}/orders.db").AddInterceptors(checkpoints));

        _app = builder.Build();
        _app.UseExceptionHandler();
        _app.MapOrders();
        _app.MapPayments();
    }

    public CalendarClock Clock { get; } = new();

    public RecordedLog Log { get; } = new(LogLevel.Warning);

    public TestLocks Locks { get; } = new();

    public SimulatedProvider Provider { get; set; }

    /// <summary>Gets or sets the function that creates the shop's implementation of <see cref="IPaymentProvider"/>.</summary>
    public Func<SimulatedProvider, IPaymentProvider> CreateAdapter { get; set; } = provider => provider;

    public TestServer Server => _app.GetTestServer();

    public HttpClient Http { get; private set; } = null!;

    public static async Task<TestShop> StartAsync(Action<WebApplication>? mapRoutes = null)
    {
        var shop = new TestShop();
        mapRoutes?.Invoke(shop._app);
        await shop.UseDbAsync(db => db.Database.EnsureCreatedAsync());

        // The unique index would hide a defect in the use of the lock or the fence.
        await shop.UseDbAsync(db => db.Database.ExecuteSqlRawAsync("DROP INDEX IX_Payments_OrderId"));
        await shop._app.StartAsync();
        shop.Http = shop.Server.CreateClient();

        // The startup checks also report the other applications in this process. PaymentDemoTests verifies the sample's startup.
        shop.Log.Collector.Clear();
        return shop;
    }

    /// <summary>Deletes the shop's data and log, which is much faster than starting another host.</summary>
    public async Task ClearAsync()
    {
        await UseDbAsync(db => db.Database.ExecuteSqlRawAsync("DELETE FROM Payments; DELETE FROM Orders; DELETE FROM Products"));
        Log.Collector.Clear();
    }

    public AsyncServiceScope CreateScope() => _app.Services.CreateAsyncScope();

    public async Task<T> UseDbAsync<T>(Func<OrdersDb, Task<T>> work)
    {
        await using var scope = CreateScope();
        return await work(scope.ServiceProvider.GetRequiredService<OrdersDb>());
    }

    public Task<Product> AddProductAsync(int stock, decimal price = 10) => UseDbAsync(async db =>
    {
        var product = new Product { Price = price, Stock = stock };
        db.Add(product);
        await db.SaveChangesAsync();
        return product;
    });

    public async Task<HttpStatusCode> DeliverAsync(ProviderEvent webhook)
    {
        using var content = Provider.CreateSignedContent(webhook);
        using var response = await Http.PostAsync("webhook", content);
        return response.StatusCode;
    }

    public async Task RunJobAsync()
    {
        // Runs may overlap, as they do after a pause, so each one gets its lease from a separate provider.
        using var jobLocks = new TestLocks();
        await using var lease = await jobLocks.Mutex("unpaid-orders").AcquireAsync(TimeSpan.Zero);
        await using var scope = CreateScope();
        var job = ActivatorUtilities.CreateInstance<UnpaidOrdersJob>(scope.ServiceProvider);
        await job.RunAsync(new JobRun(Clock.GetUtcNow(), Attempt: 1, lease), CancellationToken.None);
    }

    public async Task<bool> HasWaiterAsync(Guid orderId) => await Locks.Administration.FindAsync(LockName.Format($"order:{orderId}")) is { Waiters: > 0 };

    /// <summary>Verifies that the provider has kept one charge, and that the shop's only payment refers to it.</summary>
    public async Task VerifyOnePaymentAsync()
    {
        var entry = Provider.GetLedger().Where(entry => entry.IsCollected).ShouldHaveSingleItem();
        var chargeIds = await UseDbAsync(db => db.Payments.Select(payment => payment.ChargeId).ToListAsync());
        chargeIds.ShouldBe([entry.Charge.Id]);
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _app.StopAsync();
        await _app.DisposeAsync();
        Locks.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>Skips hours or days without firing the host's timers.</summary>
    internal sealed class CalendarClock : TimeProvider
    {
        private DateTimeOffset _now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

        public override DateTimeOffset GetUtcNow() => _now;

        public void Advance(TimeSpan duration) => _now += duration;
    }
}

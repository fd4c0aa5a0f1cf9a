using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;
using RedisLocking.EntityFrameworkCore.Tests.Oracle;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Counts what the fence adds to the README's registration on PostgreSQL, which looks for a row and then inserts it.</summary>
[Tier.System]
[Collection(nameof(AllocationTestGroup))]
public sealed class RegistrationCostTests(Databases databases) : ShopTest(databases, Provider.PostgreSql)
{
#if DEBUG
    // A Debug build also allocates for each asynchronous call that completes synchronously.
    private const int MaxFenceBytes = 48 * 1024;
#else
    private const int MaxFenceBytes = 35 * 1024;
#endif
    private const int Runs = 20;

    private static readonly AsyncLocal<ConcurrentQueue<Exception>?> Thrown = new();

    public enum Handler
    {
        Registration,
        ReadOnly,
        ThreeRows,
        InTransaction,
        Fenced,
    }

    [Theory]
    [InlineData(Handler.Registration, 2)]
    [InlineData(Handler.ReadOnly, 1)]
    [InlineData(Handler.ThreeRows, 4)]
    [InlineData(Handler.InTransaction, 7)]
    [InlineData(Handler.Fenced, 8)]
    public async Task Request_takes_a_fixed_number_of_database_round_trips(Handler handler, int roundTrips)
    {
        await using var proxy = StartProxy(out var database);

        // With the system clock, a slow statement would start the query for a paused holder, which also passes through the proxy.
        var application = BuildApplication(database, hasFence: true, new ManualTime(DateTimeOffset.UtcNow));
        await SendAsync(application, handler);
        var before = proxy.RoundTrips;

        await SendAsync(application, handler);

        (proxy.RoundTrips - before).ShouldBe(roundTrips);
    }

    [Theory]
    [InlineData(Handler.Registration)]
    [InlineData(Handler.ReadOnly)]
    [InlineData(Handler.ThreeRows)]
    [InlineData(Handler.InTransaction)]
    [InlineData(Handler.Fenced)]
    public async Task Successful_request_throws_no_exception_internally(Handler handler)
    {
        var application = BuildApplication(Database, hasFence: true);
        await SendAsync(application, handler);
        ConcurrentQueue<Exception> thrown = [];
        Thrown.Value = thrown;

        AppDomain.CurrentDomain.FirstChanceException += OnException;
        try
        {
            await SendAsync(application, handler);
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= OnException;
        }

        thrown.ShouldBeEmpty();

        static void OnException(object? sender, FirstChanceExceptionEventArgs e) =>
            Thrown.Value?.Enqueue(new InvalidOperationException(Environment.StackTrace, e.Exception));
    }

    [Fact]
    public async Task Fence_allocates_a_bounded_amount_for_a_registration()
    {
        // A call allocates about 4 KB less if its reply has already arrived. With the delay, both applications wait for their replies.
        await using var proxy = StartProxy(out var database);
        proxy.DelayToClient = TimeSpan.FromMilliseconds(20);

        var plain = await MeasureAllocationsAsync(BuildApplication(database, hasFence: false));
        var fenced = await MeasureAllocationsAsync(BuildApplication(database, hasFence: true));

        TestContext.Current.TestOutputHelper!.WriteLine($"{plain} bytes without the fence, {fenced} with it.");
        (fenced - plain).ShouldBeLessThanOrEqualTo(MaxFenceBytes);
    }

    // Takes the median of many runs, because the first ones also compile the query and fill caches.
    private static async Task<long> MeasureAllocationsAsync(ServiceProvider application)
    {
        List<long> samples = [];
        for (var run = 0; run < Runs; run++)
            samples.Add(await AllocationMeter.MeasureAsync(() => SendAsync(application, Handler.Registration)));
        return samples.Order().ElementAt(Runs / 2);
    }

    private static async Task SendAsync(ServiceProvider application, Handler handler)
    {
        await using var scope = application.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
        var id = NewId();
        object message = handler == Handler.Fenced ? new FencedRegister(id) : new Register(id);
        await application.GetRequiredService<IMessageLocks>().RunAsync(message, scope.ServiceProvider, _ => HandleAsync(db, handler, id));
    }

    private static async Task HandleAsync(ShopDb db, Handler handler, int id)
    {
        await using var transaction = handler == Handler.InTransaction ? await db.Database.BeginTransactionAsync() : null;
        (await db.Products.AnyAsync(product => product.Id == id)).ShouldBeFalse();
        if (handler == Handler.ReadOnly)
            return;

        db.Add(new Product { Id = id });
        if (handler == Handler.ThreeRows)
            db.AddRange(new Product { Id = NewId() }, new Product { Id = NewId() });
        await db.SaveChangesAsync();
        if (transaction is not null)
            await transaction.CommitAsync();
    }

    private TcpProxy StartProxy(out TestDatabase proxied)
    {
        var settings = new NpgsqlConnectionStringBuilder(Database.ConnectionString);
        var proxy = TcpProxy.Start(settings.Port);
        settings.Port = proxy.Port;
        proxied = Database with { ConnectionString = settings.ConnectionString };
        return proxy;
    }

    private ServiceProvider BuildApplication(TestDatabase database, bool hasFence, TimeProvider? time = null)
    {
        var services = new ServiceCollection().AddLogging().AddSingleton(time ?? TimeProvider.System).AddTestLocking().AddDbContext<ShopDb>(Configure);
        return Build(hasFence ? services.AddFence<ShopDb>() : services);

        // No other PostgreSQL test uses this option, so EF Core creates separate internal services, whose state the other tests can't change.
        void Configure(DbContextOptionsBuilder options) =>
            database.Configure(options.ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.RedundantAddServicesCallWarning)));
    }

    [Locked("register:{Id}")]
    private sealed record Register(int Id);

    [Locked("register:{Id}"), Fenced<ShopDb>]
    private sealed record FencedRegister(int Id);
}

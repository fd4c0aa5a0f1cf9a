using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests a handler that reads through a context without a fence.</summary>
[Tier.Unit]
public sealed class UnfencedReaderTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    private FakeLease PreviousLease => new(new LockName($"product:{Id}"));

    private ReportDb Reports => Scope.GetRequiredService<ReportDb>();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Previous_holder_cannot_commit_after_the_read(bool isOpenBeforeLock)
    {
        StartWith(services => services.AddDbContext<ShopDb>(Database.Configure).AddDbContext<ReportDb>(Database.Configure));
        if (isOpenBeforeLock)
            await Reports.Database.OpenConnectionAsync();

        await RunLockedAsync(async () =>
        {
            var product = await Reports.Products.AsNoTracking().SingleAsync(row => row.Id == Id);
            await Should.ThrowAsync<LockLostException>(() => BuyElsewhereAsync(PreviousLease));
            product.Stock -= 10;
            await Db.Update(product).Context.SaveChangesAsync();
        });

        await StockShouldBeAsync(90);
        Log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Read_from_another_database_records_no_token()
    {
        var other = await Databases.NewAsync(Provider.Sqlite);
        StartWith(services => services.AddDbContext<ShopDb>(Database.Configure).AddDbContext<ReportDb>(other.Configure));
        await Reports.Database.EnsureCreatedAsync();

        await RunLockedAsync(() => Reports.Products.CountAsync());

        await BuyElsewhereAsync(PreviousLease);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Options_of_the_fenced_context_can_query_the_other_context()
    {
        StartWith(services => services.AddDbContext<ReportDb>(Database.Configure).AddDbContext<ShopDb>((scope, options) =>
        {
            scope.GetRequiredService<ReportDb>().Products.Any().ShouldBeTrue();
            Database.Configure(options);
        }));

        await RunLockedAsync(() => BuyAsync(Db));

        await StockShouldBeAsync(99);
    }

    private void StartWith(Func<IServiceCollection, IServiceCollection> addContexts) =>
        Scope = CreateScope(addContexts(new ServiceCollection()).AddSingleton<ILoggerFactory>(Log).AddTestLocking().AddFence<ShopDb>());
}

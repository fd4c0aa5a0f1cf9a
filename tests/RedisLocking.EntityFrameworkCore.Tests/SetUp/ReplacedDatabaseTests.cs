using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

/// <summary>Tests a fixture that replaces the database by removing the context's options configuration, which includes the fence.</summary>
[Tier.Unit]
public sealed class ReplacedDatabaseTests(Databases databases) : HostedShopTest(databases)
{
    private static readonly TimeSpan IdleLimit = TimeSpan.FromMinutes(7);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calling_AddFence_again_restores_the_fence_with_its_original_options(bool precedesAddDbContext)
    {
        await StartHostAsync(services =>
        {
            AddApplicationAndRemoveItsDatabase(services);
            if (precedesAddDbContext)
                services.AddFence<ShopDb>().AddDbContext<ShopDb>(Database.Configure);
            else
                AddFenced<ShopDb>(services);
        });

        Db.GetService<DbContextFencingOptions>().IdleLimit.ShouldBe(IdleLimit);
        await ShouldBeFencedAsync<ShopDb>();
    }

    [Fact]
    public void Context_has_no_fence_unless_the_fixture_calls_AddFence_again()
    {
        var services = new ServiceCollection();
        AddApplicationAndRemoveItsDatabase(services);

        Scope = CreateScope(services.AddDbContext<ShopDb>(Database.Configure));

        Db.GetInfrastructure().GetService<DbContextFencingOptions>().ShouldBeNull();
    }

    [Fact]
    public void Calling_AddFence_again_adds_no_service_if_none_was_removed()
    {
        var services = AddFenced<ShopDb>(new ServiceCollection());
        var count = services.Count;

        services.AddFence<ShopDb>().Count.ShouldBe(count);
    }

    private static void AddApplicationAndRemoveItsDatabase(IServiceCollection services) => services
        .AddDbContext<ShopDb>(options => options.UseSqlite("Data Source=/missing/production.db"))
        .AddFence<ShopDb>(options => options.IdleLimit = IdleLimit)
        .RemoveAll<DbContextOptions<ShopDb>>()
        .RemoveAll<IDbContextOptionsConfiguration<ShopDb>>();
}

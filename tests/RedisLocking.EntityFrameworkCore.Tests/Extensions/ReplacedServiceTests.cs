using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Query;
using Microsoft.EntityFrameworkCore.Query.Internal;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Extensions;

/// <summary>Tests <c>AddFence</c> with an extension that casts or replaces the services of EF Core on which the reload depends.</summary>
[Tier.Unit]
public sealed class ReplacedServiceTests(Databases databases) : StockTest(databases, Provider.Sqlite)
{
    // linq2db, EF Plus and EFCore.BulkExtensions read a property of this class to find the connection.
    [Fact]
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Usage", "EF1001", Justification = "The extensions use this internal class.")]
    public void Query_context_factory_can_be_cast_to_its_default_class() =>
        Db.GetService<IQueryContextFactory>().ShouldBeAssignableTo<RelationalQueryContextFactory>();

    [Fact]
    public async Task Query_that_cannot_reload_throws_only_if_it_returns_an_entity_from_before_the_lock()
    {
        await Db.Items.LoadAsync();
        await Scope.ChangeElsewhereAsync(db => db.Add(new StockItem { Id = 2 }));

        await Scope.RunLockedAsync(async () =>
        {
            await Db.Items.SingleAsync(item => item.Id == 2);

            var failure = await Should.ThrowAsync<InvalidOperationException>(() => Db.Items.SingleAsync(item => item.Id == 1));
            failure.Message.ShouldContain("has replaced the IDatabase service");
        });
    }

    protected override void Configure(DbContextOptionsBuilder options) => options.ReplaceService<IDatabase, RelationalDatabase>();
}

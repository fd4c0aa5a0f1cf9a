using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Tests.Advice;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Verifies that each save is checked for entities from before the lock, whatever the outcome of the previous save was.</summary>
[Tier.Unit]
public sealed class RepeatedSaveWarningTests(Databases databases) : RequestAdviceTest(databases, Provider.Sqlite)
{
    [Theory]
    [InlineData("succeeded")]
    [InlineData("failed")]
    [InlineData("canceled")]
    [InlineData("concurrency conflict")]
    public Task Old_entity_is_reported_after_a_previous_save_under_the_same_lock(string outcome)
    {
        var interceptor = new SaveInterceptor();
        RegisterFence = services => services.AddFence<ShopDb>().ConfigureDbContext<ShopDb>(options => options.AddInterceptors(interceptor));

        return ShouldWarnAsync(LogEventIds.LoadedBeforeLock, async () =>
        {
            var old = await Db.Products.SingleAsync(product => product.Id == Id);
            await RunLockedAsync(async () =>
            {
                interceptor.NextFailure = outcome switch
                {
                    "failed" => new InvalidOperationException(),
                    "canceled" => new OperationCanceledException(),
                    _ => null,
                };
                var other = Db.Entry(new Product { Id = OtherProductId });
                other.State = outcome == "concurrency conflict" ? EntityState.Deleted : EntityState.Added;
                var failure = await Record.ExceptionAsync(() => Db.SaveChangesAsync());
                (failure is null).ShouldBe(outcome == "succeeded");
                other.State = EntityState.Detached;

                old.Stock--;
                await Db.SaveChangesAsync();
            });
        });
    }

    [Fact]
    public Task Old_entity_is_reported_for_a_save_that_is_retried()
    {
        var interceptor = new SaveInterceptor();
        var retrying = Database with { Retries = true };
        RegisterFence = services => services.AddFence<ShopDb>().ConfigureDbContext<ShopDb>(options => retrying.Configure(options.AddInterceptors(interceptor)));

        return ShouldWarnAsync(LogEventIds.LoadedBeforeLock, async () =>
        {
            var old = await Db.Products.SingleAsync(product => product.Id == Id);
            old.Stock--;
            interceptor.NextFailure = new TimeoutException();
            await RunLockedAsync(() => Db.SaveChangesAsync());
            await StockShouldBeAsync(99);
        });
    }

    [Fact]
    public Task Old_entity_is_reported_if_an_interceptor_changes_it_after_a_nested_save()
    {
        var interceptor = new SaveInterceptor();
        RegisterFence = services => services.AddFence<ShopDb>().ConfigureDbContext<ShopDb>(options => options.AddInterceptors(interceptor));

        return ShouldWarnAsync(LogEventIds.LoadedBeforeLock, async () =>
        {
            var old = await Db.Products.SingleAsync(product => product.Id == Id);
            interceptor.BeforeNextSave = async () =>
            {
                await Db.Add(new Product { Id = OtherProductId }).Context.SaveChangesAsync();
                old.Stock--;
            };
            await RunLockedAsync(() => Db.SaveChangesAsync());
        });
    }

    private sealed class SaveInterceptor : DbCommandInterceptor, ISaveChangesInterceptor
    {
        /// <summary>Gets or sets an exception that the next command throws, after the fence has checked that command.</summary>
        public Exception? NextFailure { get; set; }

        public Func<Task>? BeforeNextSave { get; set; }

        public async ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            var callback = BeforeNextSave;
            BeforeNextSave = null;
            if (callback is not null)
                await callback();
            return result;
        }

        public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default)
        {
            var failure = NextFailure;
            NextFailure = null;
            return failure is null ? new(result) : throw failure;
        }
    }
}

using Npgsql;
using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Commands;

[Tier.System]
public sealed class NotifyTests(Databases databases) : LockedShopTest(databases, Provider.PostgreSql)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task NOTIFY_after_a_save_is_delivered_and_is_not_a_second_commit(bool hasNewerHolder)
    {
        Start();
        var listener = NewContext();
        await listener.Database.OpenConnectionAsync();
        await listener.Database.ExecuteSqlRawAsync("LISTEN sold");

        await RunLockedAsync(async () =>
        {
            await BuyAsync(Db);
            if (hasNewerHolder)
                await BuyElsewhereAsync(NewerLease);
            await Db.Database.ExecuteSqlRawAsync("NOTIFY sold");
        });

        await ((NpgsqlConnection)listener.Database.GetDbConnection()).WaitAsync().WithTestTimeout();
        Log.Lines.ShouldBeEmpty();
    }
}

using System.Data;
using System.Data.Common;
using System.Globalization;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tests.Extensions;

/// <summary>Tests <c>AddFence</c> with a cache that stores the result of every query, and isn't notified of the writes of other processes.</summary>
[Tier.Unit]
public sealed class SecondLevelCacheTests(Databases databases) : StockTest(databases, Provider.Sqlite)
{
    [Fact]
    public async Task Cache_still_returns_the_result_of_the_applications_query_without_a_lock()
    {
        await Db.Items.AsNoTracking().SingleAsync();
        await SetQuantityElsewhereAsync(6);

        (await Db.Items.AsNoTracking().SingleAsync()).Quantity.ShouldBe(10);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_reload_reads_from_the_database(bool isFenced)
    {
        var item = await Db.Items.SingleAsync();
        await Scope.RunLockedAsync(() => Db.Items.FindAsync(1).AsTask(), isFenced);
        await SetQuantityElsewhereAsync(6);

        await Scope.RunLockedAsync(() => Db.Items.FindAsync(1).AsTask(), isFenced);

        item.Quantity.ShouldBe(6);
    }

    [Fact]
    public async Task Check_before_each_save_reads_from_the_database()
    {
        var item = await Db.Items.SingleAsync();
        await Scope.RunLockedAsync(() => Db.Items.FindAsync(1).AsTask());
        await SetQuantityElsewhereAsync(6);

        await Should.ThrowAsync<DbUpdateConcurrencyException>(() => Scope.RunLockedAsync(() =>
        {
            item.Quantity--;
            return Db.SaveChangesAsync();
        }));

        StoredQuantity.ShouldBe(6);
    }

    protected override void Configure(DbContextOptionsBuilder options) => options.AddInterceptors(new QueryCache());

    /// <summary>Identifies a result by its SQL and parameter values, as EFCoreSecondLevelCacheInterceptor does with <c>CacheAllQueries</c>.</summary>
    private sealed class QueryCache : DbCommandInterceptor
    {
        private readonly Dictionary<string, DataTable> _results = [];

        public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default)
        {
            var isCached = _results.TryGetValue(GetKey(command), out var rows);
            return new(isCached ? InterceptionResult<DbDataReader>.SuppressWithResult(rows!.CreateDataReader()) : result);
        }

        public override async ValueTask<DbDataReader> ReaderExecutedAsync(
            DbCommand command, CommandExecutedEventData eventData, DbDataReader result, CancellationToken cancellationToken = default)
        {
            if (eventData.CommandSource != CommandSource.LinqQuery || result is DataTableReader)
                return result;

            // All columns of the model are integers.
            var rows = new DataTable();
            rows.Columns.AddRange([.. Enumerable.Range(0, result.FieldCount).Select(index => new DataColumn(result.GetName(index), typeof(int)))]);
            await using (result)
            {
                while (await result.ReadAsync(cancellationToken))
                    rows.Rows.Add([.. Enumerable.Range(0, result.FieldCount).Select(result.GetValue)]);
            }

            _results[GetKey(command)] = rows;
            return rows.CreateDataReader();
        }

        private static string GetKey(DbCommand command)
        {
            var values = command.Parameters.Cast<DbParameter>().Select(parameter => Convert.ToString(parameter.Value, CultureInfo.InvariantCulture));
            return string.Join('\n', values.Prepend(command.CommandText));
        }
    }
}

using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>Removes old rows in batches. It walks along the primary key, so it reads the table once and needs no other index.</summary>
internal static class OldRows
{
    public static Task<long> RemoveAsync(DbConnection connection, SqlTable table, string timeColumn, TimeSpan age, CancellationToken cancellationToken)
    {
        var database = table.Database ?? throw new NotSupportedException(
            $"Old rows are removed only with a built-in dialect, because the columns of '{table.Name}' are unknown. Delete them with a statement of your own.");
        var session = new SqlSession(connection);
        var key = table.KeyColumn;
        var isOld = $"{timeColumn} <= {database.Later}";
        var time = SqlValue.Milliseconds(-age);

        // The age is compared again, because a transaction may have used the row since it was selected.
        var delete = table.Fill(database.Alone(database.DeleteUnlocked(key, $"{key} BETWEEN @first AND @last AND {isOld}")));
        return table.UseAsync(session, RemoveAllAsync, cancellationToken);

        async Task<long> RemoveAllAsync()
        {
            long removed = 0;
            var batch = await FindBatchAsync(isOld, time).ConfigureAwait(false);
            while (batch is [not DBNull and var first, var last])
            {
                removed += await session.ExecuteAsync(delete, [time, new("@first", first), new("@last", last)], cancellationToken).ConfigureAwait(false);
                batch = await FindBatchAsync($"{key} > @last AND {isOld}", time, new("@last", last)).ConfigureAwait(false);
            }

            return removed;
        }

        Task<object[]?> FindBatchAsync(string condition, params SqlValue[] values) =>
            session.FindAsync(table.Fill(database.Alone($"SELECT min({key}), max({key}) FROM ({database.SelectBatch(key, condition)}) AS batch")), values, cancellationToken);
    }
}

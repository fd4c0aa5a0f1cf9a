using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>Removes old rows in batches. It scans in primary key order, so it reads the table once and needs no other index.</summary>
internal static class OldRows
{
    public static Task<long> RemoveAsync(DbConnection connection, SqlTable table, string timeColumn, TimeSpan age, CancellationToken cancellationToken)
    {
        var database = table.Database ?? throw new NotSupportedException(
            $"Old rows are removed only with a built-in dialect, because the columns of '{table.Name}' are unknown. "
            + "Delete the rows with a custom statement.");
        var (findFirst, findNext, delete) = GetStatements(database, table.KeyColumn, timeColumn);
        var session = new SqlSession(connection);
        var time = SqlValue.FromDuration(-age);
        return table.UseAsync(session, async () =>
        {
            long removed = 0;
            var batch = await session.FindAsync(table.Fill(findFirst), [time], cancellationToken).ConfigureAwait(false);
            while (batch is [not DBNull and var first, var last])
            {
                SqlValue[] values = [time, new("@first", first), new("@last", last)];
                removed += await session.ExecuteAsync(table.Fill(delete), values, cancellationToken).ConfigureAwait(false);
                batch = await session.FindAsync(table.Fill(findNext), [time, new("@last", last)], cancellationToken).ConfigureAwait(false);
            }

            return removed;
        }, cancellationToken);
    }

    /// <summary>Returns the queries for the key range of the first and of each later batch, and the statement that deletes a batch.</summary>
    public static (string First, string Next, string Delete) GetStatements(SqlDatabase database, string key, string timeColumn)
    {
        var isOld = $"{timeColumn} <= {database.NowWithOffset}";

        // The delete checks the age again, because a transaction might have used the row since it was selected.
        var isOldInBatch = $"{key} BETWEEN @first AND @last AND {isOld}";
        return (Find(isOld), Find($"{key} > @last AND {isOld}"), database.WithAutocommit(database.DeleteUnlocked(key, isOldInBatch)));

        string Find(string condition) => database.WithAutocommit($"SELECT min({key}), max({key}) FROM ({database.SelectBatch(key, condition)}) AS batch");
    }
}

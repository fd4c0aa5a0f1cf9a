using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>Removes old rows in batches. It scans in primary key order, so it reads the table once and needs no other index.</summary>
internal static class OldRows
{
    public static Task<long> RemoveAsync(DbConnection connection, SqlTable table, string timeColumn, TimeSpan age, CancellationToken cancellationToken)
    {
        var database = table.Database ?? throw new NotSupportedException(
            $"Cannot remove old rows from '{table.Name}' because its columns are known only for a built-in dialect. "
            + "Delete the rows with a custom statement.");
        var (findFirst, findNext, delete) = GetStatements(database, table.KeyColumn, timeColumn);
        var session = new SqlSession(connection);
        var offsetFromNow = SqlValue.FromDuration(-age);
        return table.UseAsync(session, async () =>
        {
            long removed = 0;

            // Each query returns the first and last key of a batch. Both are NULL if no old rows remain.
            var keyRange = await session.FindAsync(table.Fill(findFirst), [offsetFromNow], cancellationToken).ConfigureAwait(false);
            while (keyRange is [var firstKey, var lastKey] && firstKey is not DBNull)
            {
                SqlValue[] values = [offsetFromNow, new("@first", firstKey), new("@last", lastKey)];
                removed += await session.ExecuteAsync(table.Fill(delete), values, cancellationToken).ConfigureAwait(false);
                keyRange = await session.FindAsync(table.Fill(findNext), [offsetFromNow, new("@last", lastKey)], cancellationToken).ConfigureAwait(false);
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
        var findFirst = SelectKeyRange(isOld);
        var findNext = SelectKeyRange($"{key} > @last AND {isOld}");
        var delete = database.WithAutocommit(database.DeleteUnlocked(key, isOldInBatch));
        return (findFirst, findNext, delete);

        string SelectKeyRange(string condition) =>
            database.WithAutocommit($"SELECT min({key}), max({key}) FROM ({database.SelectBatch(key, condition)}) AS batch");
    }
}

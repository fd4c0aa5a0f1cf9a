using System.Data.Common;
using System.Runtime.CompilerServices;

namespace RedisLocking.Sql;

/// <summary>Prevents the application from writing through a SqlClient connection after its fenced transaction has failed.</summary>
/// <remarks>
/// SQL Server can't leave a transaction in a failed state after its batch completes, and SqlClient autocommits the commands of a completed transaction.
/// However, SqlClient rejects those commands while the connection has another transaction. A block is such an empty transaction. It ends when the
/// connection is closed, or when <see cref="Remove"/> is called.
/// </remarks>
internal static class ConnectionBlock
{
    // Keeps the blocks alive, because SqlClient rolls back a transaction that is garbage collected.
    private static readonly ConditionalWeakTable<DbConnection, DbTransaction> ByConnection = [];
    private static readonly ConditionalWeakTable<DbTransaction, DbTransaction> ByAbortedTransaction = [];

    /// <summary>Blocks the connection of a transaction that has been rolled back.</summary>
    public static void Add(LocalTransaction aborted) => ByAbortedTransaction.AddOrUpdate(aborted.Transaction!, Begin(aborted.Connection));

    /// <summary>Removes the block for an aborted transaction, if there is one. Call this only after the owner has disposed that transaction.</summary>
    public static void Remove(DbTransaction aborted)
    {
        if (!ByAbortedTransaction.TryGetValue(aborted, out var block))
            return;

        try
        {
            block.Dispose();
        }
        catch (Exception failure) when (SqlSession.IsConnectionFailure(failure))
        {
            // The connection is broken. This error must not hide the reason for the abort.
        }
    }

    /// <summary>Makes a connection of any driver unusable from the <c>StateChange</c> event that reports its opening.</summary>
    /// <remarks>SqlClient's <c>Close</c> waits for a pending <c>OpenAsync</c>, which in turn waits for the event handler, so it would deadlock.</remarks>
    public static void BlockOrClose(DbConnection opening)
    {
        if (SqlDatabase.Find(opening) == SqlDatabase.SqlServer)
            Begin(opening);
        else
            opening.Close();
    }

    private static DbTransaction Begin(DbConnection connection)
    {
        var block = connection.BeginTransaction();
        ByConnection.AddOrUpdate(connection, block);
        return block;
    }
}

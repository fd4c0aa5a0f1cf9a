using Microsoft.EntityFrameworkCore;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.Transactions;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>SQLite has one writer. The claim of a second context that only reads would wait for the open transaction of its own request.</summary>
internal static class SingleWriter
{
    /// <summary>
    /// Leaves the claims to the open transaction of the request's context, if there is one. No other holder can write before it ends, and its
    /// commit raises the rows.
    /// </summary>
    public static bool TakesOverClaimsOf(DbContext reader)
    {
        if (RunningRequest.Innermost?.Transactions?.FindService(reader.GetType()) is not DbContext writer || ReferenceEquals(writer, reader)
            || FencingTransactionManager.Of(writer) is not { Fence: not null, Outer.IsOpen: true } manager
            || writer.Database.GetConnectionString() != reader.Database.GetConnectionString())
        {
            return false;
        }

        manager.NoteUse();
        return true;
    }
}

using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>Starts the history of a context at its first command, because entities are loaded before any guard, and tells it each command.</summary>
internal sealed class TrackingInterceptor : IDbCommandInterceptor
{
    public DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
    {
        var ignoresFilters = QueryTags.Remove(result, QueryTags.IgnoresFilters);
        if (eventData.Context is not { } context || eventData.CommandSource is CommandSource.Migrations or CommandSource.Scaffolding)
            return result;

        var history = TrackingHistory.Of(context);
        if (eventData.CommandSource != CommandSource.LinqQuery)
            history.Filters.NoteWrite(result.CommandText);
        if (eventData.CommandSource == CommandSource.FromSqlQuery)
            history.RawQueries.Add(eventData.CommandId);
        else if (eventData.CommandSource == CommandSource.LinqQuery && ignoresFilters)
            history.UnfilteredQueries.Add(eventData.CommandId);
        return result;
    }

    public InterceptionResult DataReaderDisposing(DbCommand command, DataReaderDisposingEventData eventData, InterceptionResult result)
    {
        if (TrackingHistory.Find(eventData.Context) is { } history)
        {
            history.RawQueries.Remove(eventData.CommandId);
            history.UnfilteredQueries.Remove(eventData.CommandId);
        }

        return result;
    }
}

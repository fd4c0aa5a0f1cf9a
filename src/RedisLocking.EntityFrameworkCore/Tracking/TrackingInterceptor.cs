using System.Data.Common;
using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>Starts the history of a context at its first command, because entities are loaded before any guard, and tells it each command.</summary>
internal sealed class TrackingInterceptor : IDbCommandInterceptor, IQueryExpressionInterceptor
{
    // EF shows a query only when it compiles it. A comment in the SQL is all that reaches each execution.
    private const string IgnoresFilters = "RedisLocking: IgnoreQueryFilters";

    public Expression QueryCompilationStarting(Expression queryExpression, QueryExpressionEventData eventData) =>
        eventData.Context is { } context && FilterTables.Of(context.Model).Count > 0 ? new Tagger().Visit(queryExpression) : queryExpression;

    public DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
    {
        if (eventData.Context is not { } context || eventData.CommandSource is CommandSource.Migrations or CommandSource.Scaffolding)
            return result;

        var history = TrackingHistory.Of(context);
        if (eventData.CommandSource != CommandSource.LinqQuery)
            history.Filters.NoteWrite(result.CommandText);
        if (eventData.CommandSource == CommandSource.FromSqlQuery)
            history.RawQueries.Add(eventData.CommandId);
        else if (eventData.CommandSource == CommandSource.LinqQuery && result.CommandText.Contains(IgnoresFilters, StringComparison.Ordinal))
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

    private sealed class Tagger : ExpressionVisitor
    {
        protected override Expression VisitMethodCall(MethodCallExpression node)
        {
            var (extensions, visited) = (typeof(EntityFrameworkQueryableExtensions), base.VisitMethodCall(node));
            if (node.Method.DeclaringType != extensions || node.Method.Name != nameof(EntityFrameworkQueryableExtensions.IgnoreQueryFilters))
                return visited;

            var tag = Expression.Constant(IgnoresFilters);
            return Expression.Call(extensions, nameof(EntityFrameworkQueryableExtensions.TagWith), node.Method.GetGenericArguments(), visited, tag);
        }
    }
}

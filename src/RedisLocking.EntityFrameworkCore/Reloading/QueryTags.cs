using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Query;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Passes information about a LINQ query to its commands. EF Core exposes a query's expression only when it compiles the query, so only a SQL comment reaches
/// each execution. <see cref="Remove"/> deletes that comment before the application sees the command, but <c>ToQueryString</c> still shows it.
/// </summary>
internal sealed class QueryTags : IQueryExpressionInterceptor
{
    /// <summary>The tag of a query that can write, because it contains raw SQL such as <c>SqlQuery("SELECT buy()").SingleAsync()</c>.</summary>
    public const string RawSql = "RedisLocking: raw SQL";

    /// <summary>The tag of a query that ignores filters, in a model where a filter reads other rows.</summary>
    public const string IgnoresFilters = "RedisLocking: IgnoreQueryFilters";

    private static readonly Type Extensions = typeof(EntityFrameworkQueryableExtensions);

    /// <summary>Gets a value indicating whether EF Core has the internal expression types by which raw SQL is recognized.</summary>
    public static bool IsSupported => HasInternalQueryType("FromSqlQueryRootExpression") && HasInternalQueryType("SqlQueryRootExpression");

    /// <summary>Removes a tag from a command, and returns whether the command had it.</summary>
    [SuppressMessage("Security", "CA2100", Justification = "It only removes a comment.")]
    public static bool Remove(DbCommand command, string tag)
    {
        // EF Core puts each tag on a line before the statement, as in "-- RedisLocking: raw SQL".
        var text = command.CommandText;
        if (!text.StartsWith("--", StringComparison.Ordinal) || !text.Contains(tag, StringComparison.Ordinal))
            return false;

        command.CommandText = text.Replace($"-- {tag}{Environment.NewLine}", "", StringComparison.Ordinal).TrimStart('\r', '\n');
        return true;
    }

    public Expression QueryCompilationStarting(Expression queryExpression, QueryExpressionEventData eventData)
    {
        var filtersReadOtherRows = eventData.Context is { } context && FilterTables.Find(context.Model).Count > 0;
        return new Tagger(tagsFilters: filtersReadOtherRows).Visit(queryExpression);
    }

    private static bool HasInternalQueryType(string name) =>
        typeof(RelationalQueryableExtensions).Assembly.GetType($"Microsoft.EntityFrameworkCore.Query.Internal.{name}") is not null;

    private sealed class Tagger(bool tagsFilters) : ExpressionVisitor
    {
        // The root expression types of FromSql and SqlQuery are internal, so they are matched by name.
        protected override Expression VisitExtension(Expression node)
        {
            if (node is not QueryRootExpression root)
                return node;

            var isRawSql = root.GetType().Name.EndsWith("SqlQueryRootExpression", StringComparison.Ordinal);
            return isRawSql ? AddTag(root, root.ElementType, RawSql) : node;
        }

        protected override Expression VisitMethodCall(MethodCallExpression node)
        {
            var visited = base.VisitMethodCall(node);
            var ignoresFilters = node.Method.DeclaringType == Extensions && node.Method.Name == nameof(EntityFrameworkQueryableExtensions.IgnoreQueryFilters);
            return tagsFilters && ignoresFilters ? AddTag(visited, node.Method.GetGenericArguments()[0], IgnoresFilters) : visited;
        }

        private static MethodCallExpression AddTag(Expression query, Type element, string tag) =>
            Expression.Call(Extensions, nameof(EntityFrameworkQueryableExtensions.TagWith), [element], query, Expression.Constant(tag));
    }
}

using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Query;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>
/// Carries facts about a LINQ query to its commands. EF shows a query only when it compiles it, and only a comment in the SQL reaches each
/// execution. <see cref="Remove"/> takes the comment out before the application sees the command. <c>ToQueryString</c> still shows it.
/// </summary>
internal sealed class QueryTags : IQueryExpressionInterceptor
{
    /// <summary>The query contains raw SQL, such as <c>SqlQuery("SELECT buy()").SingleAsync()</c>, so it can write.</summary>
    public const string RawSql = "RedisLocking: raw SQL";

    /// <summary>The query ignores filters, in a model where a filter reads other rows.</summary>
    public const string IgnoresFilters = "RedisLocking: IgnoreQueryFilters";

    private static readonly Type Extensions = typeof(EntityFrameworkQueryableExtensions);

    /// <summary>Returns whether the command had the tag.</summary>
    [SuppressMessage("Security", "CA2100", Justification = "It only removes a comment.")]
    public static bool Remove(DbCommand command, string tag)
    {
        var text = command.CommandText;
        if (!text.StartsWith("--", StringComparison.Ordinal) || !text.Contains(tag, StringComparison.Ordinal))
            return false;

        command.CommandText = text.Replace($"-- {tag}{Environment.NewLine}", "", StringComparison.Ordinal).TrimStart('\r', '\n');
        return true;
    }

    public Expression QueryCompilationStarting(Expression queryExpression, QueryExpressionEventData eventData) =>
        new Tagger(tagsFilters: eventData.Context is { } context && FilterTables.Of(context.Model).Count > 0).Visit(queryExpression);

    private sealed class Tagger(bool tagsFilters) : ExpressionVisitor
    {
        // The types of the roots of FromSql and SqlQuery are internal.
        protected override Expression VisitExtension(Expression node) =>
            node is QueryRootExpression root && root.GetType().Name.EndsWith("SqlQueryRootExpression", StringComparison.Ordinal)
                ? Tagged(root, root.ElementType, RawSql)
                : node;

        protected override Expression VisitMethodCall(MethodCallExpression node) =>
            tagsFilters && node.Method.DeclaringType == Extensions && node.Method.Name == nameof(EntityFrameworkQueryableExtensions.IgnoreQueryFilters)
                ? Tagged(base.VisitMethodCall(node), node.Method.GetGenericArguments()[0], IgnoresFilters)
                : base.VisitMethodCall(node);

        private static MethodCallExpression Tagged(Expression query, Type element, string tag) =>
            Expression.Call(Extensions, nameof(EntityFrameworkQueryableExtensions.TagWith), [element], query, Expression.Constant(tag));
    }
}

using System.Data.Common;
using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Query;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>
/// Shows which LINQ queries contain raw SQL, such as <c>SqlQuery("SELECT buy()").SingleAsync()</c>, because those can write. EF tells this
/// only when it compiles a query. So the query gets a tag, which <see cref="Remove"/> takes out before the application sees the command.
/// </summary>
internal sealed class RawSqlTags : IQueryExpressionInterceptor
{
    private const string Tag = "RedisLocking: raw SQL", Comment = $"-- {Tag}";

    /// <summary>Returns whether the command had the tag.</summary>
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Security", "CA2100", Justification = "It only removes a comment.")]
    public static bool Remove(DbCommand command)
    {
        var text = command.CommandText;
        if (!text.StartsWith("--", StringComparison.Ordinal) || !text.Contains(Comment, StringComparison.Ordinal))
            return false;

        command.CommandText = text.Replace(Comment + Environment.NewLine, "", StringComparison.Ordinal).TrimStart('\r', '\n');
        return true;
    }

    public Expression QueryCompilationStarting(Expression queryExpression, QueryExpressionEventData eventData) => new Tagger().Visit(queryExpression);

    private sealed class Tagger : ExpressionVisitor
    {
        // The types of the roots of FromSql and SqlQuery are internal.
        protected override Expression VisitExtension(Expression node) =>
            node is QueryRootExpression root && root.GetType().Name.EndsWith("SqlQueryRootExpression", StringComparison.Ordinal)
                ? Expression.Call(
                    typeof(EntityFrameworkQueryableExtensions), nameof(EntityFrameworkQueryableExtensions.TagWith), [root.ElementType], root, Expression.Constant(Tag))
                : node;
    }
}

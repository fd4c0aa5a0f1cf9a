using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>The two tables of a model, under the names that its migrations give them.</summary>
internal sealed class LockingTables
{
    public const string FenceEntity = "RedisLocking.Fence", AnswerEntity = "RedisLocking.Answer";

    private static readonly ConditionalWeakTable<IModel, LockingTables> OfModel = [];

    private readonly string _answers;

    private LockingTables(DbContext context)
    {
        Provider = DatabaseProvider.Named(context.Database.ProviderName);
        Fence = new SqlFence(NameOf(context, FenceEntity), Provider.Dialect);
        _answers = NameOf(context, AnswerEntity);
    }

    public DatabaseProvider Provider { get; }

    public SqlFence Fence { get; }

    /// <exception cref="InvalidOperationException">The provider is not supported, or the model lacks the tables.</exception>
    public static LockingTables Of(DbContext context) => OfModel.GetOrAdd(context.Model, static (_, context) => new LockingTables(context), context);

    public SqlAnswerStore AnswersOn(DbConnection open) => new(new BorrowedConnection.Source(open), Provider.Dialect, _answers);

    private static string NameOf(DbContext context, string entity)
    {
        var type = context.Model.FindEntityType(entity)
            ?? throw new InvalidOperationException($"The model of {context.GetType().Name} has no tables for fencing. Call modelBuilder.AddLockingTables() in OnModelCreating, and add a migration.");
        var (schema, table) = (type.GetSchema(), type.GetTableName()!);
        var sql = context.GetService<ISqlGenerationHelper>();
        var delimited = sql.DelimitIdentifier(table, schema);

        // A provider without schemas leaves the schema out.
        return delimited == sql.DelimitIdentifier(table) ? table : $"{schema}.{table}";
    }
}

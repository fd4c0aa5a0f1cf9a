using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>The two tables of a model, under the names that its migrations give them.</summary>
internal sealed class LockingTables
{
    public const string FenceEntity = "RedisLocking.Fence", AnswerEntity = "RedisLocking.Answer";

    private static readonly ConditionalWeakTable<IModel, LockingTables> OfModel = [];

    private readonly SqlTable _answers;

    private LockingTables(DbContext context)
    {
        Provider = DatabaseProvider.Named(context.Database.ProviderName);
        var remedy = $"Add a migration to {context.GetType().Name} and apply it. EnsureCreated adds no table to a database that has any.";
        Fence = new SqlFence(SqlTable.OfFences(NameOf(context, FenceEntity), Provider.Dialect, remedy));
        _answers = SqlTable.OfAnswers(NameOf(context, AnswerEntity), Provider.Dialect, remedy);
    }

    public DatabaseProvider Provider { get; }

    public SqlFence Fence { get; }

    /// <exception cref="InvalidOperationException">The provider is not supported, or the model lacks the tables.</exception>
    public static LockingTables Of(DbContext context) => OfModel.GetOrAdd(context.Model, static (_, context) => new LockingTables(context), context);

    public SqlAnswerStore AnswersOn(DbConnection open) => new(open, _answers);

    private static TableName NameOf(DbContext context, string entity)
    {
        var type = context.Model.FindEntityType(entity)
            ?? throw new FencingSetUpException($"The model of {context.GetType().Name} has no tables for fencing. Call modelBuilder.AddLockingTables() in OnModelCreating, and add a migration.");
        var (schema, table) = (type.GetSchema(), type.GetTableName()!);
        var sql = context.GetService<ISqlGenerationHelper>();
        var delimited = sql.DelimitIdentifier(table, schema);

        // A provider without schemas leaves the schema out.
        return new TableName(delimited, delimited == sql.DelimitIdentifier(table) ? "" : schema ?? "", table);
    }
}

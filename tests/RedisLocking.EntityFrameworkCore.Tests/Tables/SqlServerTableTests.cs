using Microsoft.Data.SqlClient;
using Microsoft.SqlServer.TransactSql.ScriptDom;

namespace RedisLocking.EntityFrameworkCore.Tests.Tables;

/// <summary>Validates the SQL Server tables without a database server.</summary>
[Tier.System]
public sealed class SqlServerTableTests
{
    [Fact]
    public void SQL_Server_model_has_the_same_columns_and_keys_as_the_scripts()
    {
        using var db = new ShopDb(new DbContextOptionsBuilder<ShopDb>().UseSqlServer().IgnoreManyProviders().UseFencing().Options);
        using var source = SqlClientFactory.Instance.CreateDataSource("");
        var fenceScript = new SqlFence(dialect: SqlFenceDialect.SqlServer).CreateTableScript;
        var responseScript = new SqlAnswerStore(source, SqlFenceDialect.SqlServer).CreateTableScript;

        var scriptColumns = ParseColumns(fenceScript + responseScript);

        scriptColumns.Count.ShouldBe(9);
        var modelColumns = ParseColumns(db.Database.GenerateCreateScript()).Where(column => !column.StartsWith("products.", StringComparison.Ordinal));
        modelColumns.ShouldBe(scriptColumns, ignoreOrder: true);
    }

    private static List<string> ParseColumns(string script)
    {
        var columns = new ColumnCollector();
        new TSql160Parser(initialQuotedIdentifiers: true).Parse(new StringReader(script), out var errors).Accept(columns);
        errors.ShouldBeEmpty();
        return columns.Found;
    }

    private sealed class ColumnCollector : TSqlFragmentVisitor
    {
        public List<string> Found { get; } = [];

        public override void Visit(CreateTableStatement node)
        {
            var keys = node.Definition.TableConstraints.OfType<UniqueConstraintDefinition>().SelectMany(key => key.Columns)
                .Select(key => key.Column.MultiPartIdentifier[0].Value);
            foreach (var column in node.Definition.ColumnDefinitions)
            {
                var name = column.ColumnIdentifier.Value;
                var type = (SqlDataTypeReference)column.DataType;
                var isKey = keys.Contains(name) || column.Constraints.OfType<UniqueConstraintDefinition>().Any();
                var isNullable = column.Constraints.OfType<NullableConstraintDefinition>().Single().Nullable;
                var isGenerated = column.DefaultConstraint is not null || column.IdentityOptions is not null;
                Found.Add(
                    $"{node.SchemaObjectName.BaseIdentifier.Value}.{name} {type.SqlDataTypeOption}({type.Parameters.SingleOrDefault()?.Value}) "
                    + $"{column.Collation?.Value} key {isKey}, null {isNullable}, generated {isGenerated}");
            }
        }
    }
}

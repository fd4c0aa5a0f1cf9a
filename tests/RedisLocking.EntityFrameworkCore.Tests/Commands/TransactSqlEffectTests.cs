using Microsoft.SqlServer.TransactSql.ScriptDom;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Tests.Oracle;

namespace RedisLocking.EntityFrameworkCore.Tests.Commands;

/// <summary>Tests the classification of raw T-SQL. For a longer comparison with Microsoft's parser, set <c>ORACLE_BATCHES</c>.</summary>
[Tier.Unit]
public sealed class TransactSqlEffectTests
{
    [Theory]
    [InlineData("SET NOCOUNT ON SELECT stock FROM products", nameof(SqlEffect.Read))]
    [InlineData("SET @r = (SELECT stock FROM products)", nameof(SqlEffect.Read))]
    [InlineData("DECLARE @r int; IF @r = 1 SELECT [Update] FROM products", nameof(SqlEffect.Read))]
    [InlineData("UPDATE products SET [Commit] = 1", nameof(SqlEffect.RawWrite))]
    [InlineData("SELECT 1UPDATE products SET stock = 1", nameof(SqlEffect.RawWrite))]
    [InlineData("[dbo].[buy] 1 SELECT 1", nameof(SqlEffect.RawWrite))]
    [InlineData("WAITFOR (RECEIVE * FROM orders)", nameof(SqlEffect.RawWrite))]
    [InlineData("END CONVERSATION @handle", nameof(SqlEffect.RawWrite))]
    [InlineData("IF OBJECT_ID('tempdb..#old') IS NOT NULL DROP TABLE #old; UPDATE products SET stock = 1", nameof(SqlEffect.RawWrite))]
    [InlineData("CREATE OR ALTER PROCEDURE buy AS BEGIN TRAN; DELETE products; COMMIT", nameof(SqlEffect.Standalone))]
    [InlineData("ALTER DATABASE shop SET SINGLE_USER WITH ROLLBACK IMMEDIATE", nameof(SqlEffect.Standalone))]
    [InlineData("DBCC CHECKIDENT ('dbo.products')", nameof(SqlEffect.Maintenance))]
    [InlineData("DBCC CHECKIDENT ('products'); SELECT stock FROM products", nameof(SqlEffect.Standalone))]
    [InlineData("DBCC CHECKIDENT ('products') DELETE products", nameof(SqlEffect.Unguardable))]
    [InlineData("SELECT 'unterminated''", nameof(SqlEffect.Read))]
    [InlineData("/* unterminated *", nameof(SqlEffect.Setting))]
    [InlineData("", nameof(SqlEffect.Setting))]
    public void T_SQL_batch_has_the_expected_effect(string sql, string effect) => TransactSql.GetEffect(sql).ToString().ShouldBe(effect);

    [Fact]
    public void Generated_T_SQL_batches_have_the_effect_that_the_parser_finds()
    {
        HashSet<SqlEffect> seen = [];
        foreach (var seed in Enumerable.Range(0, OracleTests.ReadSetting("ORACLE_BATCHES", 1_000)))
        {
            var sql = new TransactSqlGenerator(seed).NextBatch();
            var visitor = new EffectVisitor();
            TransactSqlParser.Parse(sql).Accept(visitor);

            var effect = TransactSql.GetEffect(sql);

            visitor.AcceptedEffects.ShouldContain(effect, $"Seed {seed}: {sql}");
            seen.Add(effect);
        }

        seen.ShouldBe([SqlEffect.Setting, SqlEffect.Read, SqlEffect.RawWrite, SqlEffect.Standalone, SqlEffect.Unguardable], ignoreOrder: true);
    }

    /// <summary>Derives the effect of a batch from its syntax tree.</summary>
    private sealed class EffectVisitor : TSqlFragmentVisitor
    {
        private readonly HashSet<SqlEffect> _effects = [];
        private bool _changesSchema;

        // A write together with a schema change either gets a transaction, or is checked beforehand with a warning.
        public SqlEffect[] AcceptedEffects => _effects.Max() switch
        {
            SqlEffect.RawWrite when _changesSchema => [SqlEffect.RawWrite, SqlEffect.Standalone],
            < SqlEffect.RawWrite when _changesSchema => [SqlEffect.Standalone],
            var strongest => [strongest],
        };

        public override void Visit(TSqlFragment fragment)
        {
            _changesSchema |= fragment is CreateTableStatement or DropTableStatement;
            _effects.Add(fragment switch
            {
                TransactionStatement => SqlEffect.Unguardable,
                ExecuteSpecification => SqlEffect.Standalone,
                DataModificationSpecification { Target: not VariableTableReference } => SqlEffect.RawWrite,
                SelectStatement { Into: not null } or TruncateTableStatement => SqlEffect.RawWrite,
                QuerySpecification or OpenCursorStatement or FetchCursorStatement or FunctionCall { CallTarget: not null } => SqlEffect.Read,
                _ => SqlEffect.Setting,
            });
        }
    }
}

using Microsoft.Data.SqlClient;
using Microsoft.SqlServer.TransactSql.ScriptDom;
using RedisLocking.Sql;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>What can be checked about SQL Server without one.</summary>
public sealed class SqlServerTests
{
    private static readonly SqlDatabase Database = SqlDatabase.SqlServer;

    [Theory]
    [InlineData("lock_fence")]
    [InlineData("[Ann's app].[fences]")]
    public void Every_statement_is_valid_in_SQL_Server_2016(string name)
    {
        var table = SqlTable.OfFences(new TableName(name, "", ""), SqlFenceDialect.SqlServer);
        var removal = OldRows.Statements(Database, "resource", "guarded_at");
        string[] statements =
        [
            Database.ReadScript(SqlFence.DefaultTable), Database.ReadScript(SqlAnswerStore.DefaultTable), Database.Guard, Database.InTransaction(Database.Answers.Keep),
            Database.Alone(Database.Answers.Begin), Database.Alone(Database.Answers.Keep), Database.Alone(Database.FindAnswer), removal.First, removal.Next, removal.Delete,
        ];

        foreach (var statement in statements.Select(table.Fill))
        {
            new TSql130Parser(initialQuotedIdentifiers: true).Parse(new StringReader(statement), out var errors);
            errors.Select(error => error.Message).ShouldBeEmpty(statement);
        }
    }

    [Fact]
    public void Keys_fit_their_column_and_differ_although_blanks_at_the_end_are_ignored()
    {
        var table = SqlTable.OfFences(TableName.Parse("lock_fence"), SqlFenceDialect.SqlServer);
        string[] ends = ["", " ", "  ", "\\", " \\", "\\ ", "\0", "😀", "\\#"];
        int[] lengths = [1, 383, 384, 447, 448, 449, 450, 1000];
        var names = lengths.SelectMany(length => ends.SelectMany(end => new[] { new string('x', length) + end, new string('x', length) + end + "twenty more of these" })).ToList();

        var keys = names.Select(name => (string)table.Key(name)).ToList();

        keys.ShouldAllBe(key => key.Length <= 450 && !key.EndsWith(' ') && !key.EnumerateRunes().Contains(System.Text.Rune.ReplacementChar));
        keys.ShouldBeUnique();
    }

    [Fact]
    public void The_driver_is_recognized()
    {
        using var connection = new SqlConnection();

        SqlDatabase.Of(connection).ShouldBe(Database);
    }
}

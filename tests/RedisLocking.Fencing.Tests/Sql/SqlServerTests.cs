using System.Data.Common;
using Microsoft.Data.SqlClient;
using Microsoft.SqlServer.TransactSql.ScriptDom;
using RedisLocking.Sql;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Validates the SQL Server dialect without a database server.</summary>
[Tier.System]
public sealed class SqlServerTests
{
    private static readonly SqlDatabase Database = SqlDatabase.SqlServer;

    [Theory]
    [InlineData("lock_fence")]
    [InlineData("[Ann's app].[fences]")]
    public void Every_statement_is_valid_in_SQL_Server_2016(string name)
    {
        var table = SqlTable.ForFences(new TableName(name, "", ""), SqlFenceDialect.SqlServer);
        var removal = OldRows.GetStatements(Database, "resource", "guarded_at");
        string[] statements =
        [
            Database.ReadScript(SqlFence.DefaultTable), Database.ReadScript(SqlAnswerStore.DefaultTable), Database.Guard, Database.UpdateMatchingRow,
            Database.FindNewerRow, Database.LockNewerRow,
            Database.InTransaction(Database.Responses.Store),
            Database.WithAutocommit(Database.Responses.Begin),
            Database.WithAutocommit(Database.Responses.Store),
            Database.WithAutocommit(Database.FindResponse),
            removal.First, removal.Next, removal.Delete,
        ];

        foreach (var statement in statements.Select(table.Fill))
        {
            new TSql130Parser(initialQuotedIdentifiers: true).Parse(new StringReader(statement), out var errors);
            errors.Select(error => error.Message).ShouldBeEmpty(statement);
        }
    }

    [Fact]
    public void SQL_Server_keys_fit_their_column_and_stay_unique_despite_trailing_spaces()
    {
        var table = SqlTable.ForFences(TableName.Parse("lock_fence"), SqlFenceDialect.SqlServer);

        // The key column holds 450 characters. The names include lengths around that limit, and endings that need escaping.
        string[] ends = ["", " ", "  ", "\\", " \\", "\\ ", "\0", "😀", "\\#"];
        int[] lengths = [1, 383, 384, 447, 448, 449, 450, 1000];
        var names = lengths.SelectMany(
            length => ends.SelectMany(end => new[] { new string('x', length) + end, new string('x', length) + end + "twenty more of these" })).ToList();

        var keys = names.Select(name => (string)table.GetKey(name)).ToList();

        keys.ShouldAllBe(key => key.Length <= 450 && !key.EndsWith(' ') && !key.EnumerateRunes().Contains(System.Text.Rune.ReplacementChar));
        keys.ShouldBeUnique();
    }

    [Fact]
    public void SQL_Server_deadlock_is_a_conflict_even_in_sp_getapplock_but_a_timeout_is_not()
    {
        // sp_getapplock returns -3 for a deadlock, and another negative status for a timeout. Find the error that the SQL throws for each condition.
        var parsed = new TSql130Parser(initialQuotedIdentifiers: true).Parse(new StringReader(SqlServerDatabase.LockKey("@name")), out _);
        var checks = ((TSqlScript)parsed).Batches.Single().Statements.OfType<IfStatement>().Select(check =>
        {
            var condition = parsed.ScriptTokenStream.Take(check.Predicate.FirstTokenIndex..(check.Predicate.LastTokenIndex + 1)).Select(token => token.Text);
            var thrown = (ThrowStatement)check.ThenStatement;
            return (string.Concat(condition), Database.IsConflict(new ServerError(((Literal)thrown.ErrorNumber).Value, ((Literal)thrown.Message).Value)));
        });

        checks.ShouldBe([("@status = -3", true), ("@status < 0", false)]);
        Database.IsConflict(new ServerError("1205", "Deadlock victim")).ShouldBeTrue();
    }

    // A size of -1 represents MAX.
    [Theory]
    [InlineData(0, 4000, 8000)]
    [InlineData(4000, 4000, 8000)]
    [InlineData(4001, -1, 8000)]
    [InlineData(8000, -1, 8000)]
    [InlineData(8001, -1, -1)]
    public void SQL_Server_parameter_has_one_of_two_sizes_and_is_never_truncated(int length, int stringSize, int binarySize)
    {
        using var connection = new SqlConnection();

        using var command = new SqlSession(connection).CreateCommand("", [new("@text", new string('x', length)), new("@bytes", new byte[length])]);

        command.Parameters.Cast<DbParameter>().Select(parameter => parameter.Size).ShouldBe([stringSize, binarySize]);
    }

    [Fact]
    public void SqlClient_driver_is_recognized()
    {
        using var connection = new SqlConnection();

        SqlDatabase.Find(connection).ShouldBe(Database);
    }

    private sealed class ServerError : DbException
    {
        public ServerError(string number, string message)
            : base(message) => Data["HelpLink.EvtID"] = number;
    }
}

namespace RedisLocking.EntityFrameworkCore.Tests.Commands;

/// <summary>Generates valid T-SQL batches with optional semicolons, and with keywords inside names, strings and comments.</summary>
internal sealed class TransactSqlGenerator(int seed)
{
    private const int MaxDepth = 2;

    private readonly Random _random = new(seed);

    public string NextBatch()
    {
        var batch = NextStatements(depth: 0);
        return _random.Next(2) == 0 ? batch : batch.ToLowerInvariant();
    }

    private string NextStatements(int depth) =>
        string.Concat(Enumerable.Range(0, _random.Next(1, 4)).Select(_ => NextStatement(depth) + Pick("", "", ";") + Gap()));

    private string NextStatement(int depth) => _random.Next(depth < MaxDepth ? 20 : 16) switch
    {
        < 7 => Pick(
            "SET NOCOUNT ON", "SET TRANSACTION ISOLATION LEVEL READ COMMITTED", $"USE {Name()}", $"SET {Variable()} = {Value()}",
            $"DECLARE {Variable()} nvarchar(9) = {Value()}", $"PRINT {Value()}", "WAITFOR DELAY '00:00:01'", "RAISERROR ('delete', 10, 1)", "CLOSE c"),
        < 13 => Pick(
            Query(), $"{Query()} OPTION (MERGE JOIN)", $"SELECT * FROM a INNER MERGE JOIN {Table()} ON 1 = 1", $"INSERT INTO @t {Query()}",
            $"DECLARE c CURSOR FOR {Query()} FOR UPDATE", "OPEN c", $"FETCH NEXT FROM c INTO {Variable()}",
            $"BEGIN PRINT 1; WITH w AS ({Query()}) SELECT * FROM w END"),
        < 15 => Pick(
            $"UPDATE{Gap()}{Table()} SET {Name()} = {Value()}", $"DELETE {Table()}", $"INSERT {Table()} VALUES ({Value()})", $"TRUNCATE TABLE {Table()}",
            $"INSERT INTO {Table()} {Query()}", $"SELECT * INTO {Table()} FROM a", $"DELETE {Table()} OUTPUT deleted.id INTO @t",
            $"BEGIN MERGE {Table()} USING a ON 1 = 1 WHEN MATCHED THEN DELETE; END"),
        < 16 => Pick(
            $"BEGIN{Gap()}TRAN", "COMMIT", "ROLLBACK TRANSACTION", $"EXEC {Name()} 1", "EXECUTE ('select 1')", $"INSERT @t EXEC {Name()}",
            $"DROP TABLE {Table()}", $"CREATE TABLE {Table()} (id int)"),
        < 17 => $"IF {Value()} = 1 {NextStatement(depth + 1)}",
        < 18 => $"IF EXISTS ({Query()}) BEGIN {NextStatements(depth + 1)} END ELSE {NextStatement(depth + 1)}",
        < 19 => $"WHILE {Value()} = 1 BEGIN {NextStatements(depth + 1)} END",
        _ => $"BEGIN TRY {NextStatements(depth + 1)} END TRY BEGIN CATCH {NextStatements(depth + 1)} END CATCH",
    };

    private string Query() => $"SELECT{Gap()}{Name()} FROM {Table()} {Pick("", "WITH (UPDLOCK)")} WHERE {Name()} = {Literal()}";

    private string Value() => Pick(Literal(), Literal(), Variable(), "GETDATE()", $"({Query()})", $"dbo.{Name()}(1)");

    private string Literal() => Pick("1", "'; COMMIT'", "N'it''s -- select'", "'/*'", "'['", "'\"'", "'\\'");

    private string Variable() => Pick("@r", "@update", "@commit", "@select", "@a$exec");

    private string Table() => Pick(Name(), $"dbo.{Name()}", "#delete");

    private string Name() => Pick("stock", "updated", "last_update", "a$b$", "[Update]", "[Commit]", "[it's]", "[a]] exec]", "[--]", "[;]", "\"delete\"");

    private string Gap() => Pick(" ", " ", "\r\n", "\t", "/**/", " -- it's an update\n", "/* /* commit */ don't delete */", "/* -- [ */");

    private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];
}

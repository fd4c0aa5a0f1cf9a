using Microsoft.SqlServer.TransactSql.ScriptDom;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>Runs Microsoft's parser for SQL Server 2016, the oldest supported version.</summary>
internal static class TransactSqlParser
{
    /// <summary>Parses the SQL, and fails the test if it has a syntax error.</summary>
    public static TSqlScript Parse(string sql)
    {
        using var text = new StringReader(sql);
        var script = new TSql130Parser(initialQuotedIdentifiers: true).Parse(text, out var errors);
        errors.Select(error => error.Message).ShouldBeEmpty(sql);
        return (TSqlScript)script;
    }
}

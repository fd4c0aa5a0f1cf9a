using System.Text.RegularExpressions;

namespace RedisLocking.Sql;

/// <summary>Represents the name of a table.</summary>
/// <param name="Delimited">The name as it's inserted into statements, with quotes if necessary.</param>
/// <param name="Schema">The unquoted schema, or an empty string for the default schema.</param>
/// <param name="Table">The unquoted table name.</param>
internal sealed partial record TableName(string Delimited, string Schema, string Table)
{
    /// <summary>Parses a name that needs no quotes.</summary>
    public static TableName Parse(string table)
    {
        ArgumentNullException.ThrowIfNull(table);
        if (!UnquotedNameRegex().IsMatch(table))
        {
            throw new ArgumentException(
                "The name must be 'table' or 'schema.table'. Each part can have up to 63 ASCII letters, digits and underscores, and cannot start with a digit.",
                nameof(table));
        }

        var dot = table.IndexOf('.', StringComparison.Ordinal);
        var schema = dot < 0 ? "" : table[..dot];
        return new TableName(table, schema, table[(dot + 1)..]);
    }

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]{0,62}(\.[A-Za-z_][A-Za-z0-9_]{0,62})?\z", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex UnquotedNameRegex();
}

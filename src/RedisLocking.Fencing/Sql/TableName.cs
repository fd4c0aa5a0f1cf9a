using System.Text.RegularExpressions;

namespace RedisLocking.Sql;

/// <summary>The name of a table.</summary>
/// <param name="Delimited">As it is put into statements, with quotes if it needs them.</param>
/// <param name="Schema">Without quotes. Empty for the default schema.</param>
/// <param name="Table">Without quotes.</param>
internal sealed partial record TableName(string Delimited, string Schema, string Table)
{
    /// <summary>Reads a name that needs no quotes.</summary>
    public static TableName Parse(string table)
    {
        ArgumentNullException.ThrowIfNull(table);
        if (!Plain().IsMatch(table))
        {
            throw new ArgumentException(
                "A table is named 'table' or 'schema.table', each of letters (a to z), digits and underscores, 63 at most, not beginning with a digit.", nameof(table));
        }

        var dot = table.IndexOf('.', StringComparison.Ordinal);
        return new TableName(table, table[..Math.Max(dot, 0)], table[(dot + 1)..]);
    }

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]{0,62}(\.[A-Za-z_][A-Za-z0-9_]{0,62})?\z", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Plain();
}

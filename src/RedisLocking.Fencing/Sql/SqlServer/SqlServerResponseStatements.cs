namespace RedisLocking.Sql;

/// <summary>
/// Defines the statements of a <see cref="SqlAnswerStore"/> on SQL Server. Like the guard, they lock the key, update or insert the row, and read the result.
/// </summary>
internal static class SqlServerResponseStatements
{
    private const string EndsAt = SqlServerDatabase.NowPlusMilliseconds;

    // A varbinary comparison ignores trailing zeros, so the lengths are also compared.
    private const string IsSameRequest = "request = @request AND DATALENGTH(request) = DATALENGTH(@request)";

    public static string Begin { get; } =
        $$"""
        {{SqlServerDatabase.LockKey("@name")}}
        UPDATE {table} SET token = @token, request = @request, answer = NULL, ends_at = {{EndsAt}}
        WHERE name = @name AND (ends_at <= SYSUTCDATETIME() OR (answer IS NULL AND {{IsSameRequest}} AND token <= @replaceable));
        IF @@ROWCOUNT = 0
          INSERT INTO {table} (name, token, request, ends_at)
          SELECT @name, @token, @request, {{EndsAt}} WHERE NOT EXISTS (SELECT 1 FROM {table} WHERE name = @name);
        SELECT token FROM {table} WHERE name = @name AND token = @token AND {{IsSameRequest}} AND answer IS NULL
        """;

    public static string Store { get; } =
        $$"""
        {{SqlServerDatabase.LockKey("@name")}}
        UPDATE {table} SET token = @token, request = @request, answer = @response, ends_at = {{EndsAt}} WHERE name = @name AND token <= @token;
        IF @@ROWCOUNT = 0
          INSERT INTO {table} (name, token, request, answer, ends_at)
          SELECT @name, @token, @request, @response, {{EndsAt}} WHERE NOT EXISTS (SELECT 1 FROM {table} WHERE name = @name);
        SELECT token FROM {table} WHERE name = @name AND token = @token
        """;
}

namespace RedisLocking.Sql;

/// <summary>
/// Defines the statements of a <see cref="SqlAnswerStore"/> on MySQL and MariaDB. The INSERT ensures that the row exists, and the UPDATE compares and writes
/// it.
/// </summary>
internal static class MySqlResponseStatements
{
    // The query locks the row, because it would otherwise create the snapshot of an application's transaction.
    public const string Begin =
        $$"""
        {{Insert}} ON DUPLICATE KEY UPDATE token = token;
        UPDATE {table} SET token = @token, request = @request, answer = NULL, ends_at = {{EndsAt}}
        WHERE name = @name AND (ends_at <= UTC_TIMESTAMP(6) OR (answer IS NULL AND request = @request AND token <= @replaceable));
        SELECT token FROM {table} WHERE name = @name AND token = @token AND request = @request AND answer IS NULL FOR UPDATE
        """;

    // The INSERT extends the record's expiration, because outside of a transaction, an expired record could be removed before the UPDATE.
    public const string Store =
        $$"""
        {{Insert}} ON DUPLICATE KEY UPDATE ends_at = IF(token <= @token AND answer IS NULL, {{EndsAt}}, ends_at);
        UPDATE {table} SET token = @token, request = @request, answer = @response, ends_at = {{EndsAt}} WHERE name = @name AND token <= @token;
        SELECT token FROM {table} WHERE name = @name AND token = @token FOR UPDATE
        """;

    private const string EndsAt = MySqlDatabase.NowPlusMilliseconds;

    private const string Insert = $$"""INSERT INTO {table} (name, token, request, ends_at) VALUES (@name, @token, @request, {{EndsAt}})""";
}

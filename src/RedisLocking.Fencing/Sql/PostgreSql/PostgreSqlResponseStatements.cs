namespace RedisLocking.Sql;

/// <summary>Defines the statements of a <see cref="SqlAnswerStore"/> on PostgreSQL 10 and later.</summary>
internal static class PostgreSqlResponseStatements
{
    // As in the guard, ON CONFLICT DO UPDATE locks the row, and reads it again after waiting for that lock.
    public const string Begin =
        $$"""
        INSERT INTO {table} AS record (name, token, request, ends_at)
        VALUES (@name, @token, @request, {{PostgreSqlDatabase.NowPlusMilliseconds}})
        ON CONFLICT (name) DO UPDATE
        SET token = excluded.token, request = excluded.request, answer = NULL, ends_at = excluded.ends_at
        WHERE record.ends_at <= now()
           OR (record.answer IS NULL AND record.request = excluded.request AND record.token <= excluded.token)
        RETURNING token
        """;

    public const string Store =
        $$"""
        INSERT INTO {table} AS record (name, token, request, answer, ends_at)
        VALUES (@name, @token, @request, @response, {{PostgreSqlDatabase.NowPlusMilliseconds}})
        ON CONFLICT (name) DO UPDATE
        SET token = excluded.token, request = excluded.request, answer = excluded.answer, ends_at = excluded.ends_at
        WHERE record.token <= excluded.token
        RETURNING token
        """;
}

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Contains the statements that version 0.15.0 sends to the fence table of one database. Don't change them together with the source.</summary>
/// <param name="Records">The statements that record a token.</param>
/// <param name="Checks">The statements that check a token before a commit.</param>
public sealed record ReleasedStatements(ReleasedStatement[] Records, ReleasedStatement[] Checks)
{
    private const string MatchesLease = "resource = @resource AND token = @token AND lease_id = @lease_id";
    private const string FindRow = $"SELECT token FROM lock_fence WHERE {MatchesLease}";

    public static ReleasedStatements PostgreSql { get; } = CreateForPostgreSql();

    public static ReleasedStatements MySql { get; } = CreateForMySql();

    public static ReleasedStatements Sqlite { get; } = CreateForSqlite();

    private static ReleasedStatements CreateForPostgreSql()
    {
        const string IsNotSerializable = "current_setting('transaction_isolation') <> 'serializable'";
        const string UpdateTime = $"UPDATE lock_fence SET guarded_at = now() WHERE {MatchesLease} AND {IsNotSerializable}";
        const string UpdateUnlessNewer =
            """
            ON CONFLICT (resource) DO UPDATE SET token = excluded.token, lease_id = excluded.lease_id, guarded_at = now()
            WHERE fence.token < excluded.token OR (fence.token = excluded.token AND fence.lease_id = excluded.lease_id)
            """;
        const string Record =
            $"INSERT INTO lock_fence AS fence (resource, token, lease_id) VALUES (@resource, @token, @lease_id) {UpdateUnlessNewer} RETURNING token";

        const string Leases =
            "unnest(CAST(@resources AS text[]), CAST(@tokens AS bigint[]), CAST(@lease_ids AS text[])) WITH ORDINALITY AS lease (name, number, id, ordinal)";
        const string FindEachRow = "SELECT token FROM lock_fence WHERE resource = lease.name AND token = lease.number AND lease_id = lease.id";
        const string SelectIndexes = "SELECT string_agg(CAST(ordinal - 1 AS text), ',')";
        const string RecordAll =
            $"""
            WITH recorded AS (
              INSERT INTO lock_fence AS fence (resource, token, lease_id) SELECT name, number, id FROM {Leases} ORDER BY ordinal
              {UpdateUnlessNewer} RETURNING resource)
            {SelectIndexes} FROM {Leases} WHERE name NOT IN (SELECT resource FROM recorded)
            """;

        return new(
            Records: [new(Record), new($"{Record}; BEGIN; COMMIT; SELECT; SELECT 1"), new(RecordAll, ListsRejected: true)],
            Checks:
            [
                new($"{FindRow} FOR SHARE"),
                new($"{FindRow} FOR SHARE NOWAIT"),
                new($"{UpdateTime}; {FindRow} FOR SHARE"),
                new($"{FindRow} FOR NO KEY UPDATE NOWAIT; {UpdateTime}"),
                new($"{SelectIndexes} FROM {Leases} WHERE ({FindEachRow} FOR SHARE) IS NULL", ListsRejected: true),
                UpdateAll("FOR NO KEY UPDATE"),
                UpdateAll("FOR NO KEY UPDATE NOWAIT"),
                CombineWithWrite($"VALUES (@resource, {GetTokenOrError(FindRow)}, @lease_id)"),
                CombineWithWrite($"SELECT name, ({GetTokenOrError(FindEachRow)}), id FROM {Leases}"),
            ]);

        static ReleasedStatement UpdateAll(string lockingClause) => new(
            $"""
            WITH locked AS (SELECT name, ordinal, ({FindEachRow} {lockingClause}) AS found FROM {Leases}),
            updated AS (
              UPDATE lock_fence SET guarded_at = now()
              WHERE resource = ANY (ARRAY(SELECT name FROM locked WHERE found IS NOT NULL)) AND {IsNotSerializable})
            {SelectIndexes} FROM locked WHERE found IS NULL
            """,
            ListsRejected: true);

        static string GetTokenOrError(string findRow) =>
            $"CAST(coalesce(CAST(({findRow} FOR NO KEY UPDATE SKIP LOCKED) AS text), 'RedisLocking will check this token separately') AS bigint)";

        // The final query represents the application's write.
        static ReleasedStatement CombineWithWrite(string rows) => new(
            $"""
            WITH redis_locking_check AS (
              INSERT INTO lock_fence (resource, token, lease_id) {rows}
              ON CONFLICT (resource) DO UPDATE SET guarded_at = now() WHERE {IsNotSerializable})
            SELECT 1
            """,
            RejectionSqlState: "22P02");
    }

    private static ReleasedStatements CreateForMySql()
    {
        const string AcceptsLease = "resource = @resource AND (token < @token OR (token = @token AND lease_id = @lease_id))";
        const string AdvanceTime = "guarded_at = GREATEST(UTC_TIMESTAMP(6), guarded_at + INTERVAL 1 MICROSECOND)";
        const string UpdateTime = $"UPDATE lock_fence SET {AdvanceTime} WHERE {MatchesLease}";
        const string Record =
            $"""
            INSERT INTO lock_fence (resource, token, lease_id, guarded_at) VALUES (@resource, @token, @lease_id, UTC_TIMESTAMP(6))
            ON DUPLICATE KEY UPDATE token = token;
            SELECT guarded_at <=> (SELECT guarded_at FROM lock_fence AS seen WHERE seen.resource = @resource)
            FROM lock_fence WHERE {AcceptsLease} FOR UPDATE;
            UPDATE lock_fence SET token = @token, lease_id = @lease_id, {AdvanceTime} WHERE {AcceptsLease};
            COMMIT
            """;

        return new(
            Records: [new(Record)],
            Checks:
            [
                new($"{FindRow} LOCK IN SHARE MODE"),
                new($"{FindRow} /*!80001 FOR SHARE */ /*M! LOCK IN SHARE MODE */ NOWAIT"),
                new($"{UpdateTime}; {FindRow} LOCK IN SHARE MODE"),
                new($"{FindRow} FOR UPDATE NOWAIT; {UpdateTime}"),
            ]);
    }

    private static ReleasedStatements CreateForSqlite()
    {
        const string Upsert =
            """
            INSERT INTO lock_fence AS fence (resource, token, lease_id, guarded_at) VALUES (@resource, @token, @lease_id, strftime('%Y-%m-%d %H:%M:%f', 'now'))
            ON CONFLICT (resource) DO UPDATE SET token = excluded.token, lease_id = excluded.lease_id, guarded_at = excluded.guarded_at
            WHERE fence.token < excluded.token OR (fence.token = excluded.token AND fence.lease_id = excluded.lease_id)
            """;
        const string CheckAll =
            """
            SELECT group_concat(lease.key) FROM json_each(@leases) AS lease WHERE NOT EXISTS (
              SELECT token FROM lock_fence WHERE resource = json_extract(lease.value, '$[0]')
              AND token = json_extract(lease.value, '$[1]') AND lease_id = json_extract(lease.value, '$[2]'))
            """;

        return new(
            Records: [new($"{Upsert} RETURNING token"), new($"{Upsert}; SELECT 1 WHERE changes() > 0")],
            Checks: [new(FindRow), new(CheckAll, ListsRejected: true)]);
    }
}

/// <summary>Represents one command of a released version. By default, it returns a row only if it accepts the fencing token.</summary>
/// <param name="Sql">The command text.</param>
/// <param name="ListsRejected">Whether it's for multiple locks, and returns the indexes of the rejected ones, or NULL.</param>
/// <param name="RejectionSqlState">The error with which it rejects a token, if any.</param>
public sealed record ReleasedStatement(string Sql, bool ListsRejected = false, string? RejectionSqlState = null);

using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Races;

/// <summary>
/// Runs races and checks the guarantee of docs/fencing/ef-core.md:
/// <list type="number">
/// <item>Within the guarantee, the stock decreases by exactly the number of successful requests, and no warning is logged.</item>
/// <item>Within the guarantee, a request fails only if its lease has expired, or if it would have waited for the other request.</item>
/// <item>A transaction from before the lock that hasn't read before the lock follows the same rules, but can log warning 122 on PostgreSQL.</item>
/// <item>A nested message follows the same rules, but can log warning 122 for its own lock if its sender's transaction uses a snapshot.</item>
/// <item>With a snapshot from before the lock, an update is lost only with warning 122, and only after a commit that can't update the fence row.</item>
/// <item>A write outside of a rolled-back transaction from before the lock is never lost.</item>
/// </list>
/// </summary>
internal sealed class RaceRunner : IAsyncDisposable
{
    private const int FullStock = 100;

    private const string CountCombinedWritesSql =
        """
        CREATE SEQUENCE combined_writes;
        CREATE FUNCTION count_combined_write() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM nextval(''combined_writes''); RETURN NULL; END';
        CREATE TRIGGER combined_write BEFORE UPDATE ON products
        FOR EACH STATEMENT WHEN (current_query() LIKE 'WITH redis_locking_check%') EXECUTE PROCEDURE count_combined_write()
        """;

    // Clocks that start at the same time share their tokens, so no other test may start at these times. The later clock gives the newer tokens.
    private readonly TestLocks _olderLocks = new(new ManualTime(new DateTimeOffset(2035, 1, 1, 0, 0, 0, TimeSpan.Zero)));
    private readonly TestLocks _newerLocks = new(new ManualTime(new DateTimeOffset(2036, 1, 1, 0, 0, 0, TimeSpan.Zero)));
    private readonly Dictionary<(TestLocks, bool RecordsOnAcquire, bool MayWarn), RaceServer> _servers = [];
    private readonly TestDatabase _database;
    private readonly ShopDb _observer;

    private RaceRunner(TestDatabase database)
    {
        _database = database;
        _observer = database.NewShop();
    }

    public int WithinGuarantee { get; private set; }

    public int RejectedHolders { get; private set; }

    public int RejectedSnapshots { get; private set; }

    public int LostWithWarning { get; private set; }

    /// <summary>Returns the number of writes that have carried the check of their token. This requires PostgreSQL.</summary>
    public async Task<long> CountCombinedWritesAsync() => (long)(await TestDatabase.ExecuteScalarAsync(_observer, "SELECT nextval('combined_writes') - 1"))!;

    public static async Task<RaceRunner> StartAsync(Databases databases, Provider provider)
    {
        var runner = new RaceRunner(await databases.NewAsync(provider));
        await runner._observer.Database.EnsureCreatedAsync();
        if (provider == Provider.PostgreSql)
            await TestDatabase.ExecuteScalarAsync(runner._observer, CountCombinedWritesSql);
        await runner._observer.Database.OpenConnectionAsync();
        Drivers.DisableDiskSync(runner._observer.Database.GetDbConnection());
        if (provider == Provider.PostgreSql)
        {
            // Autovacuum locks a table exclusively to truncate it, which would fail even a plain query, because the test connections don't wait.
            await runner._observer.Database.ExecuteSqlRawAsync(
                "ALTER TABLE products SET (vacuum_truncate = false); ALTER TABLE lock_fence SET (vacuum_truncate = false)");
        }

        return runner;
    }

    /// <summary>Returns a description of the first rule that the race violates, or null.</summary>
    public async Task<string?> CheckAsync(Race race)
    {
        if (race.IsWithinGuarantee(_database.Provider))
            WithinGuarantee++;
        if (!race.HasOldSnapshot(_database.Provider) && !race.HasIndependentWrite)
            return await CheckNoUpdateIsLostAsync(race);

        // A process logs each warning only once, so this race needs new processes to show whether it causes one.
        await using var older = new RaceServer(_olderLocks, _database, race.RecordsOnAcquire);
        await using var newer = new RaceServer(_newerLocks, _database, race.RecordsOnAcquire);
        var result = await RunAsync(race, older, newer);
        if (Outcome.HasSqlState(result.SecondFailure, SqlStates.SerializationFailure))
            RejectedSnapshots++;
        if (result.LostUpdates == 0)
            return null;

        LostWithWarning++;
        if (!newer.Warnings.Contains(LogEventIds.SnapshotBeforeLock))
            return $"An update was lost without a warning. {result}";

        var isDocumentedLoss = result.LostUpdates > 0 && MayLeaveRowUnchanged(race);
        return isDocumentedLoss ? null : $"The fence accepted a write that was based on a stale snapshot. {result}";
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var owned in (IAsyncDisposable[])[.. _servers.Values, _olderLocks, _newerLocks, _observer])
            await owned.DisposeAsync();
    }

    // The test connections fail instead of waiting for a database lock.
    private static bool WouldHaveWaited(Exception? failure) => Outcome.GetCauses(failure).Any(Drivers.IsLockTimeout);

    // At REPEATABLE READ and above, the database reports a newer holder or an overlap as a serialization failure.
    private static bool IsExpectedDatabaseError(Exception? failure, bool hasOverlapped) =>
        WouldHaveWaited(failure) || (hasOverlapped && Outcome.HasSqlState(failure, SqlStates.SerializationFailure));

    // Determines whether the second request tries to lock before the first one has acquired it or while the first one holds it.
    private static bool IsAboutToOverlap(Buyer first, Buyer second)
    {
        var isFirstYetToLock = !first.HasRequestedLock && !first.IsDone;
        return second.IsAboutToLock && (first.HoldsLock || isFirstYetToLock);
    }

    // Determines whether the fence row can't reveal the missed commit. See "Undetected commits" in docs/contributing/parts/fencing.md.
    private bool MayLeaveRowUnchanged(Race race)
    {
        var first = race.First;
        var isSerializableOnPostgreSql = _database.Provider == Provider.PostgreSql && first.Isolation == System.Data.IsolationLevel.Serializable;
        return first.Transaction == TransactionStyle.Scope || first.WritesIndependently || isSerializableOnPostgreSql;
    }

    private async Task<string?> CheckNoUpdateIsLostAsync(Race race)
    {
        RaceServer[] servers = [GetServer(_olderLocks, race), GetServer(_newerLocks, race)];
        var loggedBefore = Array.ConvertAll(servers, server => server.Warnings.Count);
        var result = await RunAsync(race, servers[0], servers[1]);
        if (result.LostUpdates != 0)
            return $"The stock doesn't match the successful requests. {result}";

        Exception?[] failures = [result.FirstFailure, result.SecondFailure];
        var databaseErrorCount = failures.Count(failure => IsExpectedDatabaseError(failure, result.HasOverlapped));
        var expectedFailureCount = databaseErrorCount;
        if (result is { HasOverlapped: true, FirstFailure: LockLostException })
        {
            RejectedHolders++;
            expectedFailureCount++;
        }

        if (failures.Count(failure => failure is not null) > expectedFailureCount)
            return $"A request failed with an unexpected exception. {result}";

        var warnings = servers.SelectMany((server, index) => server.Warnings.Skip(loggedBefore[index])).ToList();

        // This warning only explains a database error, so it's expected together with one.
        if (databaseErrorCount > 0)
            warnings.RemoveAll(id => id == LogEventIds.StatementFailed);
        if (race.MayMissCommit(_database.Provider))
            warnings.RemoveAll(id => id == LogEventIds.SnapshotBeforeLock);
        return warnings.Count == 0 ? null : $"The race logged unexpected warnings: {string.Join(", ", warnings)}. {result}";
    }

    private RaceServer GetServer(TestLocks locks, Race race)
    {
        // A process logs each warning only once, so an expected warning would hide a later unexpected one. Races that may warn use separate processes.
        var key = (locks, race.RecordsOnAcquire, MayWarn: race.MayMissCommit(_database.Provider));
        if (!_servers.TryGetValue(key, out var server))
        {
            server = new RaceServer(locks, _database, race.RecordsOnAcquire);
            _servers[key] = server;
        }

        return server;
    }

    private async Task<RaceResult> RunAsync(Race race, RaceServer older, RaceServer newer)
    {
        await ResetAsync(race);
        var first = new Buyer(race.First, older, orderId: 3);
        var second = new Buyer(race.Second, newer, orderId: 4);
        await first.StartAsync();
        await second.StartAsync();

        List<string> steps = [];
        var hasOverlapped = false;
        while (!first.IsDone || !second.IsDone)
        {
            var next = SelectNext(race, first, second, steps.Count);
            var isTakeover = next == second && IsAboutToOverlap(first, second);
            if (isTakeover && race.DetectsLoss && first.HoldsLock)
                older.Locks.Lose(Buyer.LockName);

            hasOverlapped |= isTakeover;
            steps.Add($"{(next == first ? "first" : "second")}: {next.NextStep}");
            await next.StepAsync();
        }

        var stock = await _observer.Products.Where(product => product.Id == Buyer.ProductId).Select(product => product.Stock).SingleAsync();
        var successes = (first.HasPurchased ? 1 : 0) + (second.HasPurchased ? 1 : 0);
        return new RaceResult(first.Failure, second.Failure, LostUpdates: stock - (FullStock - successes), hasOverlapped, steps);
    }

    private Buyer SelectNext(Race race, Buyer first, Buyer second, int step)
    {
        if (first.IsDone || second.IsDone)
            return first.IsDone ? second : first;

        // SQLite has one writer, and its driver would wait for it. If that writer needs the lock, the other lease eventually expires.
        if (_database.Provider == Provider.Sqlite && (first.IsInTransaction || second.IsInTransaction))
            return first.IsInTransaction ? first : second;

        var secondMustWait = second.IsAboutToLock && (!first.HasRequestedLock || (first.HoldsLock && !race.LeaseExpires));
        var prefersSecond = ((race.Schedule >> step) & 1) == 1;
        return prefersSecond && !secondMustWait ? second : first;
    }

    private Task<int> ResetAsync(Race race)
    {
        var fenceRow = $"INSERT INTO lock_fence (resource, token, lease_id, guarded_at) VALUES ('{Buyer.LockName}', 1, 'old', '2020-01-01');";
        var sql = "DELETE FROM lock_fence; DELETE FROM products; "
            + $"INSERT INTO products (id, stock) VALUES ({Buyer.ProductId}, {FullStock}), ({Buyer.OtherProductId}, 0); {(race.FenceRowExists ? fenceRow : "")}";
        return _observer.Database.ExecuteSqlRawAsync(sql);
    }

    private sealed record RaceResult(Exception? FirstFailure, Exception? SecondFailure, int LostUpdates, bool HasOverlapped, List<string> Steps)
    {
        public override string ToString() =>
            $"Lost updates: {LostUpdates}.\nSteps: {string.Join(", ", Steps)}\nFirst: {Describe(FirstFailure)}\nSecond: {Describe(SecondFailure)}";

        private static string Describe(Exception? failure) => failure is null ? "succeeded" : Outcome.Describe(failure);
    }
}

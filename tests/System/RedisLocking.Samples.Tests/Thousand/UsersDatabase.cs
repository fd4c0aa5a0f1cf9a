using Npgsql;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests;

/// <summary>Creates a dedicated schema for the registration tables, and lets tests read them and block writes.</summary>
internal sealed class UsersDatabase : IAsyncDisposable
{
    private readonly string _schema = $"t{Guid.NewGuid():N}";
    private readonly NpgsqlDataSource _database;

    private UsersDatabase(PostgresServer server) =>
        _database = NpgsqlDataSource.Create($"{server.ConnectionString};Search Path={_schema};Maximum Pool Size=60");

    public static async Task<UsersDatabase> CreateAsync(PostgresServer server)
    {
        var database = new UsersDatabase(server);
        await database.ReadAsync($"CREATE SCHEMA {database._schema}", _ => 0);
        return database;
    }

    /// <summary>Returns a connection string whose application name identifies an instance.</summary>
    public string GetConnectionString(string server) => $"{_database.ConnectionString};Application Name={_schema}-{server}";

    /// <summary>Blocks writes to the users table until the result is disposed. Reads aren't blocked.</summary>
    public async Task<IAsyncDisposable> BlockWritesAsync()
    {
        var connection = await _database.OpenConnectionAsync();
        await connection.BeginTransactionAsync();
        await using var lockTable = new NpgsqlCommand("LOCK TABLE users IN EXCLUSIVE MODE", connection);
        await lockTable.ExecuteNonQueryAsync();
        return connection; // Disposing the connection rolls back the transaction.
    }

    /// <summary>Waits until the specified number of writes are blocked, and returns the name of the instance with the most.</summary>
    public async Task<string> WaitForBlockedWritesAsync(int count)
    {
        IReadOnlyList<(string Server, long Writes)> waiting = [];
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                waiting = await CountBlockedWritesAsync();
                return waiting.Sum(server => server.Writes) >= count;
            },
            $"{count} registrations are about to store",
            TimeSpan.FromMinutes(2));
        var applicationName = waiting.MaxBy(server => server.Writes).Server;
        return applicationName[$"{_schema}-".Length..];
    }

    public Task<IReadOnlyList<(Guid Id, string UserName)>> ReadUsersAsync() =>
        ReadAsync("SELECT id, user_name FROM users", row => (row.GetGuid(0), row.GetString(1)));

    public async Task<long> CountUnsentPointsAsync() => (await ReadAsync("SELECT count(*) FROM points_unsent", row => row.GetInt64(0)))[0];

    public ValueTask DisposeAsync() => _database.DisposeAsync();

    private Task<IReadOnlyList<(string Server, long Writes)>> CountBlockedWritesAsync() => ReadAsync(
        $"SELECT application_name, count(*) FROM pg_stat_activity WHERE application_name LIKE '{_schema}-%' AND wait_event = 'relation' GROUP BY 1",
        row => (row.GetString(0), row.GetInt64(1)));

    private async Task<IReadOnlyList<T>> ReadAsync<T>(string sql, Func<NpgsqlDataReader, T> read)
    {
        await using var command = _database.CreateCommand(sql);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<T>();
        while (await reader.ReadAsync())
            rows.Add(read(reader));
        return rows;
    }
}

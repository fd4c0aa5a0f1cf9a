using Npgsql;
using RedisLocking;

namespace UserRegistration.Users;

/// <summary>Creates missing tables at startup. Multiple instances can do so concurrently.</summary>
public sealed class PostgresTables(NpgsqlDataSource database, SqlFence fence, SqlAnswerStore responseStore) : IHostedService
{
    // The name deliberately has no unique constraint. Only the lock and its fencing token prevent duplicates. The advisory lock
    // serializes instances that start concurrently, and its number is arbitrary.
    private const string Tables =
        """
        SELECT pg_advisory_xact_lock(4711);
        CREATE TABLE IF NOT EXISTS users (id uuid PRIMARY KEY, name text NOT NULL, user_name text NOT NULL, registered_at timestamptz NOT NULL);
        CREATE INDEX IF NOT EXISTS users_by_name ON users (name);
        CREATE TABLE IF NOT EXISTS points_unsent (user_id uuid PRIMARY KEY, points integer NOT NULL);
        """;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        await using var command = new NpgsqlCommand(Tables, connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
        await fence.EnsureTableAsync(connection, cancellationToken);
        await responseStore.EnsureTableAsync(cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}

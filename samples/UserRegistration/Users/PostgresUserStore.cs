using Microsoft.Extensions.Options;
using Npgsql;
using RedisLocking;
using UserRegistration.Demonstration;
using UserRegistration.Points;

namespace UserRegistration.Users;

/// <summary>
/// Stores users and unsent grants in PostgreSQL. The lock prevents duplicates from running concurrently, and the fence rejects a write from an
/// instance that was paused until after its lease expired.
/// </summary>
public sealed class PostgresUserStore(
    NpgsqlDataSource database, SqlFence fence, RegistrationResponses responses, IOptions<RegistrationOptions> options) : IUserStore
{
    private readonly bool _usesFence = options.Value is { UseLock: true, UseFence: true };

    public async Task<IReadOnlyList<User>> FindAsync(UserName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        await using var connection = await database.OpenConnectionAsync();
        return await FindAsync(connection, name);
    }

    public async Task<bool> AddAsync(UserName name, User user, PointsGrant grant, RegistrationResponse registered, ILockLease lease)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(user);
        ArgumentNullException.ThrowIfNull(grant);
        await using var connection = await database.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();

        // The guard serializes the transactions for this name, so the check that follows it is authoritative.
        if (_usesFence)
        {
            await fence.GuardAsync(transaction, lease);
            var existing = await FindAsync(connection, name);
            if (existing.Count > 0)
                return false;
        }

        await InsertAsync(connection, name, user, grant);
        await responses.StoreAsync(transaction, registered);
        await transaction.CommitAsync();
        return true;
    }

    public async Task<IReadOnlyList<PointsGrant>> GetUnsentGrantsAsync()
    {
        await using var command = database.CreateCommand("SELECT user_id, points FROM points_unsent");
        await using var reader = await command.ExecuteReaderAsync();
        var unsent = new List<PointsGrant>();
        while (await reader.ReadAsync())
            unsent.Add(new PointsGrant(reader.GetGuid(0), reader.GetInt32(1)));
        return unsent;
    }

    public async Task MarkSentAsync(PointsGrant grant)
    {
        ArgumentNullException.ThrowIfNull(grant);
        await using var command = database.CreateCommand("DELETE FROM points_unsent WHERE user_id = $1");
        command.Parameters.Add(new() { Value = grant.UserId });
        await command.ExecuteNonQueryAsync();
    }

    private static async Task InsertAsync(NpgsqlConnection connection, UserName name, User user, PointsGrant grant)
    {
        await using var batch = new NpgsqlBatch(connection)
        {
            BatchCommands =
            {
                new("INSERT INTO users (id, name, user_name, registered_at) VALUES ($1, $2, $3, $4)")
                {
                    Parameters =
                    {
                        new() { Value = user.Id },
                        new() { Value = name.Normalized },
                        new() { Value = user.UserName },
                        new() { Value = user.RegisteredAt },
                    },
                },
                new("INSERT INTO points_unsent (user_id, points) VALUES ($1, $2)")
                {
                    Parameters = { new() { Value = grant.UserId }, new() { Value = grant.Points } },
                },
            },
        };
        await batch.ExecuteNonQueryAsync();
    }

    private static async Task<IReadOnlyList<User>> FindAsync(NpgsqlConnection connection, UserName name)
    {
        await using var command = new NpgsqlCommand("SELECT id, user_name, registered_at FROM users WHERE name = $1 ORDER BY id", connection);
        command.Parameters.Add(new() { Value = name.Normalized });
        await using var reader = await command.ExecuteReaderAsync();
        var users = new List<User>();
        while (await reader.ReadAsync())
            users.Add(new User(reader.GetGuid(0), reader.GetString(1), reader.GetFieldValue<DateTimeOffset>(2)));
        return users;
    }
}

using System.Collections.Concurrent;
using System.Text;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Calls etcd's JSON lock API. Each client reuses one connection and one lease, so acquiring and releasing takes two requests.</summary>
internal sealed class EtcdLocks(Uri address) : IDisposable
{
    // The TTL is longer than any run, so no lease needs renewal.
    private const int LeaseSeconds = 86_400;

    private readonly ConcurrentDictionary<int, HttpConnection> _connections = new();

    /// <summary>Acquires the lock for a client, waiting if necessary, and then releases it.</summary>
    public async Task AcquireAndReleaseAsync(int client, string name)
    {
        // Start at 1, because etcd generates an ID when it receives 0.
        var lease = client + 1;
        if (!_connections.TryGetValue(client, out var connection))
        {
            connection = await HttpConnection.OpenAsync(address);
            _connections[client] = connection;
            await PostAsync(connection, "/v3/lease/grant", $$"""{"ID":{{lease}},"TTL":{{LeaseSeconds}}}""");
        }

        await PostAsync(connection, "/v3/lock/lock", $$"""{"name":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(name))}}","lease":{{lease}}}""");
        await PostAsync(connection, "/v3/lock/unlock", $$"""{"key":"{{ReadKey(connection.LastResponse)}}"}""");
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values)
            connection.Dispose();
    }

    private static async Task PostAsync(HttpConnection connection, string path, string json)
    {
        var response = await connection.SendAsync("POST", path, json);
        if (response.Status != 200)
            throw new InvalidOperationException($"etcd returned {response.Status} for {path}.");
    }

    // The response to a lock request contains the Base64 key that unlocks it, as in {"header":{…},"key":"YS8x"}.
    private static string ReadKey(ReadOnlySpan<byte> response)
    {
        var field = "\"key\":\""u8;
        var index = response.IndexOf(field);
        if (index < 0)
            throw new InvalidDataException("etcd granted a lock without a key.");
        var value = response[(index + field.Length)..];
        return Encoding.ASCII.GetString(value[..value.IndexOf((byte)'"')]);
    }
}

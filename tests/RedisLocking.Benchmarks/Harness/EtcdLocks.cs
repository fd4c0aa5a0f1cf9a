using System.Collections.Concurrent;
using System.Text;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Clients of etcd's JSON lock API. Each keeps one connection and one lease, so a pair takes two requests.</summary>
internal sealed class EtcdLocks(Uri address) : IDisposable
{
    // Longer than any run, so that no lease needs a renewal.
    private const int LeaseSeconds = 86_400;

    private readonly ConcurrentDictionary<int, HttpConnection> _connections = new();

    /// <summary>A client takes the lock, waiting for it if necessary, and releases it.</summary>
    public async Task PairAsync(int client, string name)
    {
        // For the id 0, etcd would choose an id itself.
        var lease = client + 1;
        if (!_connections.TryGetValue(client, out var connection))
        {
            _connections[client] = connection = await HttpConnection.OpenAsync(address);
            await PostAsync(connection, "/v3/lease/grant", $$"""{"ID":{{lease}},"TTL":{{LeaseSeconds}}}""");
        }

        await PostAsync(connection, "/v3/lock/lock", $$"""{"name":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(name))}}","lease":{{lease}}}""");
        await PostAsync(connection, "/v3/lock/unlock", $$"""{"key":"{{ReadKey(connection.LastAnswer)}}"}""");
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values)
            connection.Dispose();
    }

    private static async Task PostAsync(HttpConnection connection, string path, string json)
    {
        if ((await connection.SendAsync("POST", path, json)).Status is not 200 and var status)
            throw new InvalidOperationException($"etcd answered {status} to {path}.");
    }

    private static string ReadKey(ReadOnlySpan<byte> answer)
    {
        var field = "\"key\":\""u8;
        var at = answer.IndexOf(field);
        if (at < 0)
            throw new InvalidDataException("etcd granted a lock without a key.");
        var value = answer[(at + field.Length)..];
        return Encoding.ASCII.GetString(value[..value.IndexOf((byte)'"')]);
    }
}

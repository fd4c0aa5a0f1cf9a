using System.Globalization;
using RedisLocking.Connections;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Server.Stores;

/// <summary>Reads the memory usage of the Redis server of the locks. It needs only <c>INFO</c>, which managed Redis services also allow.</summary>
internal sealed class RedisMemory(StoreConnection connection)
{
    /// <summary>Returns the memory usage of each primary that replies in time.</summary>
    public async Task<IReadOnlyList<ServerMemory>> ReadAsync(CancellationToken cancellationToken)
    {
        // If the connection can't be opened, no primary is read, and the empty result reports the failure.
        var (primaries, _) = await connection.TryQueryAsync(() => GetPrimariesAsync(cancellationToken), cancellationToken);
        var reads = (primaries ?? []).Select(server => ReadAsync(server, cancellationToken));
        var servers = await Task.WhenAll(reads);
        cancellationToken.ThrowIfCancellationRequested();
        return [.. servers.OfType<ServerMemory>()];
    }

    private async Task<List<IServer>> GetPrimariesAsync(CancellationToken cancellationToken)
    {
        var redis = await connection.OpenAsync(cancellationToken);
        return [.. ClientTopology.GetPrimaries(redis)];
    }

    private async Task<ServerMemory?> ReadAsync(IServer server, CancellationToken cancellationToken)
    {
        var (info, failure) = await connection.TryQueryAsync(() => server.InfoRawAsync("memory"), cancellationToken);

        // If INFO isn't allowed, the server is still available, and is returned with an unknown memory usage.
        var isInfoDenied = failure is RedisCommandException || (failure is not null && ServerErrors.IsRejectedCommand(failure.Message));
        if (failure is not null && !isInfoDenied)
            return null;

        // Redis excludes its replication and AOF buffers when it compares the usage with maxmemory.
        var used = ReadNumber("used_memory") - (ReadNumber("mem_not_counted_for_evict") ?? 0);
        var max = ReadNumber("maxmemory");
        return new ServerMemory(EndPointFormatter.Format(server.EndPoint), used, max > 0 ? max : null);

        long? ReadNumber(string field) => long.TryParse(ServerQuery.GetField(info, field), CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}

/// <summary>Represents the memory of one primary, in bytes.</summary>
/// <param name="Server">The host and port of the primary.</param>
/// <param name="Used">The memory in use, or null if the server doesn't report it.</param>
/// <param name="Max">The <c>maxmemory</c> setting, or null if the server has no limit or doesn't report it.</param>
internal sealed record ServerMemory(string Server, long? Used, long? Max);

using System.Globalization;
using RedisLocking.Connections;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Server.Stores;

/// <summary>Reads how much memory the Redis of the locks uses. It needs only <c>INFO</c>, which rented servers allow too.</summary>
internal sealed class RedisMemory(StoreConnection connection)
{
    /// <summary>The primaries that have answered in time. Empty if none has.</summary>
    public async Task<IReadOnlyList<ServerMemory>> ReadAsync(CancellationToken cancellationToken)
    {
        var (primaries, _) = await connection.TryAskAsync(async () => ClientView.Primaries(await connection.OpenAsync(cancellationToken)).ToList(), cancellationToken);
        var servers = await Task.WhenAll((primaries ?? []).Select(server => ReadAsync(server, cancellationToken)));
        cancellationToken.ThrowIfCancellationRequested();
        return [.. servers.OfType<ServerMemory>()];
    }

    private async Task<ServerMemory?> ReadAsync(IServer server, CancellationToken cancellationToken)
    {
        var (info, failure) = await connection.TryAskAsync(() => server.InfoRawAsync("memory"), cancellationToken);
        if (failure is not (null or RedisCommandException) && !ServerErrors.IsRefusedCommand(failure.Message))
            return null;

        // Redis leaves out the buffers for replicas and for its log when it compares with maxmemory.
        var used = Number("used_memory") - (Number("mem_not_counted_for_evict") ?? 0);
        return new ServerMemory(EndPointText.Of(server.EndPoint), used, Number("maxmemory") is > 0 and var max ? max : null);

        long? Number(string field) => long.TryParse(ServerQuestion.Field(info, field), CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}

/// <summary>The memory of one primary, in bytes.</summary>
/// <param name="Server">Its host and port.</param>
/// <param name="Used">Null if the server does not tell.</param>
/// <param name="Max">Its <c>maxmemory</c>. Null if it has none, or does not tell.</param>
internal sealed record ServerMemory(string Server, long? Used, long? Max);

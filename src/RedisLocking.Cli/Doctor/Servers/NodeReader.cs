using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>Reads the state and settings of one server, without changing anything.</summary>
internal sealed class NodeReader(IServer server, DoctorClient client)
{
    private const int PingCount = 11;
    private const int ClockReadingCount = 3;

    private static readonly string[] SettingNames =
        ["maxmemory", "maxmemory-policy", "appendonly", "appendfsync", "min-replicas-to-write", "min-replicas-max-lag"];

    /// <summary>Returns the node with the server's information, or the unchanged node if the server doesn't respond.</summary>
    public async Task<Node> ReadAsync(Node node)
    {
        try
        {
            var roundTrips = await MeasureRoundTripsAsync();
            var clock = await ReadClockAsync();
            var info = await ReadInfoAsync();
            var settings = await ReadSettingsAsync();
            return node with { RoundTrips = roundTrips, Clock = clock, Info = info, Settings = settings };
        }
        catch (Exception error) when (error is RedisException or TimeoutException or ObjectDisposedException)
        {
            return node;
        }
    }

    private async Task<List<TimeSpan>> MeasureRoundTripsAsync()
    {
        // The first ping is discarded, because it includes JIT compilation.
        var times = new List<TimeSpan>();
        for (var call = 0; call <= PingCount; call++)
        {
            var roundTrip = await server.PingAsync().WaitAsync(client.Timeout, client.Clock);
            times.Add(roundTrip);
        }

        return [.. times.Skip(1).Order()];
    }

    private async Task<ClockOffset?> ReadClockAsync()
    {
        var readings = new List<ClockOffset>();
        while (readings.Count < ClockReadingCount)
        {
            var offset = await TryQueryAsync(ReadOnceAsync);
            if (offset is null)
                break;

            readings.Add(offset.Value);
        }

        return readings.Count == 0 ? null : readings.MinBy(reading => reading.Error);

        async Task<ClockOffset?> ReadOnceAsync()
        {
            var sentAt = client.Clock.GetUtcNow();
            var startedAt = client.Clock.GetTimestamp();
            var time = await server.TimeAsync();

            // Assume that the server read its clock halfway through the round trip.
            var halfRoundTrip = client.Clock.GetElapsedTime(startedAt) / 2;
            var localTime = (sentAt + halfRoundTrip).UtcDateTime;
            return new ClockOffset(Ahead: time - localTime, Error: halfRoundTrip);
        }
    }

    private async Task<IReadOnlyDictionary<string, string>> ReadInfoAsync()
    {
        var info = await TryQueryAsync(() => server.InfoRawAsync());
        var lines = (info ?? "").Split('\n', StringSplitOptions.TrimEntries);
        return Node.ParsePairs(lines, ':');
    }

    // Before Redis 7, CONFIG GET accepts only one name, so each setting is queried separately.
    private async Task<Dictionary<string, string>> ReadSettingsAsync()
    {
        var settings = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var name in SettingNames)
        {
            var matches = await TryQueryAsync(() => server.ConfigGetAsync(name));
            if (matches is [var setting])
                settings[name] = setting.Value;
        }

        return settings;
    }

    /// <summary>Runs a query with a timeout. Returns the default value if the command is rejected.</summary>
    private async Task<T?> TryQueryAsync<T>(Func<Task<T>> query)
    {
        try
        {
            return await query().WaitAsync(client.Timeout, client.Clock);
        }
        catch (Exception error) when (DoctorClient.IsRejection(error))
        {
            return default;
        }
    }
}

using StackExchange.Redis;

namespace UserRegistration.Storage;

public static class SampleStorage
{
    /// <summary>Registers a connection to <c>ConnectionStrings:Redis</c> for the sample's data. The locks use a separate, library-managed client.</summary>
    /// <returns>false if the setting is empty, in which case the sample stores everything in memory.</returns>
    public static async Task<bool> AddRedisIfConfiguredAsync(this IHostApplicationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (builder.Configuration.GetConnectionString("Redis") is not { Length: > 0 } connectionString)
            return false;

        // Connect at startup. Otherwise, a burst of requests that wait for the connection could starve the thread pool that must establish it.
        var connection = await ConnectAsync(connectionString);
        builder.Services.AddSingleton<IConnectionMultiplexer>(_ => connection);
        builder.Services.AddSingleton(builder.KeySpace());
        builder.Services.AddSingleton<SampleRedis>();
        return true;
    }

    public static KeySpace KeySpace(this IHostApplicationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return new KeySpace(builder.Configuration["KeySpace"]);
    }

    private static Task<ConnectionMultiplexer> ConnectAsync(string connectionString)
    {
        var options = ConfigurationOptions.Parse(connectionString);
        options.AbortOnConnectFail = false; // Start even if Redis is unavailable. Requests return 503 until it recovers.
        return ConnectionMultiplexer.ConnectAsync(options);
    }
}

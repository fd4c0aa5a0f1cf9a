namespace RedisLocking.Server.Settings;

/// <summary>Finds settings that look as if they were meant for the service, but that it doesn't read.</summary>
internal static class SimilarSettings
{
    private static readonly string[] ServerWords = ["redis", "valkey"];
    private static readonly string[] AddressWords = ["connection", "url", "uri", "host", "address", "endpoint"];

    /// <summary>Returns the names of the settings that might contain the address of a Redis server, such as <c>REDIS_URL</c>.</summary>
    public static IEnumerable<string> FindConnectionStrings(IConfiguration configuration) => configuration.AsEnumerable()
        .Where(setting => setting.Value is not null)
        .Select(setting => setting.Key)
        .Where(IsSimilarToConnectionString)
        .Order(StringComparer.OrdinalIgnoreCase);

    private static bool IsSimilarToConnectionString(string key)
    {
        // Kubernetes creates NAME_SERVICE_HOST for every service in the namespace, so that variable doesn't show an intent to use Redis.
        if (key.EndsWith("_SERVICE_HOST", StringComparison.Ordinal))
            return false;

        var isServerName = ServerWords.Contains(key, StringComparer.OrdinalIgnoreCase);
        var isAddress = ContainsAny(key, ServerWords) && ContainsAny(key, AddressWords);
        return isServerName || isAddress || key.StartsWith("ConnectionStrings:", StringComparison.OrdinalIgnoreCase);
    }

    private static bool ContainsAny(string key, string[] words) => words.Any(word => key.Contains(word, StringComparison.OrdinalIgnoreCase));
}

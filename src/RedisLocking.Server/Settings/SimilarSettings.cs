using RedisLocking.Configuration;

namespace RedisLocking.Server.Settings;

/// <summary>Finds settings that look as if they were meant for the service, but that it doesn't read.</summary>
internal static class SimilarSettings
{
    private const string ApplicationPrefixKey = $"{RedisLockSection.DefaultName}:{nameof(RedisLockOptions.KeyPrefix)}";
    private const string ServicePrefixKey = $"Redis:{nameof(RedisLockOptions.KeyPrefix)}";

    private static readonly string[] ServerWords = ["redis", "valkey"];
    private static readonly string[] AddressWords = ["connection", "url", "uri", "host", "address", "endpoint"];

    /// <summary>Returns the names of the settings that might contain the address of a Redis server, such as <c>REDIS_URL</c>.</summary>
    public static IEnumerable<string> FindConnectionStrings(IConfiguration configuration) => configuration.AsEnumerable()
        .Where(setting => setting.Value is not null)
        .Select(setting => setting.Key)
        .Where(IsSimilarToConnectionString)
        .Order(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Returns a warning if a custom key prefix is set under the configuration key that applications read, but the service's own key prefix isn't set.
    /// Otherwise, returns null.
    /// </summary>
    public static string? GetPrefixWarning(IConfiguration configuration)
    {
        var defaultPrefix = new RedisLockOptions().KeyPrefix;
        var applicationPrefix = configuration[ApplicationPrefixKey];
        var hasCustomPrefix = !string.IsNullOrEmpty(applicationPrefix) && applicationPrefix != defaultPrefix;
        if (!hasCustomPrefix || configuration[ServicePrefixKey] is not null)
            return null;

        return $"{ApplicationPrefixKey} is '{applicationPrefix}', but the service doesn't read that setting and uses the prefix '{defaultPrefix}'. "
            + $"To share locks with the application, set {ServicePrefixKey} to the same value.";
    }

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

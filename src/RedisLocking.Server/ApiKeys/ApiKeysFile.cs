using Microsoft.Extensions.Options;
using RedisLocking.Server.Diagnostics;

namespace RedisLocking.Server.ApiKeys;

/// <summary>
/// Reloads the API key file. It polls instead of watching the file, because a mounted secret is replaced by changing a symbolic link, which raises no
/// event. If the file is invalid or missing, the current keys remain in use.
/// </summary>
internal sealed class ApiKeysFile(ApiKeyRing ring, IOptions<AccessOptions> options, TimeProvider time, ILogger<ApiKeysFile> logger) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (options.Value.ApiKeysFile is not { Length: > 0 } file)
            return;
        using var timer = new PeriodicTimer(PollInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
            Reload(KeysFile.Read(file));
    }

    private void Reload(KeysFile file)
    {
        var previousError = ring.Error;
        var isChanged = ring.TryReplace(file);
        if (ring.Error is { } error && error != previousError)
            logger.ApiKeysInvalid(error);
        if (!isChanged)
            return;
        logger.ApiKeysReloaded(ring.Count);
        foreach (var warning in ring.Warnings)
            logger.ApiKeyWarning(warning);
    }
}

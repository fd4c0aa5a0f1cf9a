using Microsoft.Extensions.Options;
using RedisLocking.Server.Diagnostics;

namespace RedisLocking.Server.ApiKeys;

/// <summary>
/// Reloads the API key file. It polls instead of watching the file, because a mounted secret is replaced by changing a symbolic link, which raises no
/// event. If the file is invalid or missing, the current keys remain in use.
/// </summary>
internal sealed class ApiKeysFile(ApiKeyRing ring, IOptions<AccessOptions> options, TimeProvider time, ILogger<ApiKeysFile> logger) : BackgroundService
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (options.Value.ApiKeysFile is not { Length: > 0 } file)
            return;
        using var timer = new PeriodicTimer(Pause, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
            Look(KeysFile.Read(file));
    }

    private void Look(KeysFile file)
    {
        var before = ring.Mistake;
        var isChanged = ring.TryReplace(file);
        if (ring.Mistake is { } mistake && mistake != before)
            logger.ApiKeysWrong(mistake);
        if (!isChanged)
            return;
        logger.ApiKeysRead(ring.Count);
        foreach (var doubt in ring.Doubts)
            logger.ApiKeysDoubtful(doubt);
    }
}

using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.Core.Requests.Providers;
using RedisLocking.Core.Requests.SetUp;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Logs a warning at startup if responses are stored where duplicate requests won't find them.</summary>
internal sealed class AnswerStoreCheck(
    IServiceCollection registrations, IServiceProvider services, ILogger<AnswerStoreCheck> logger, TimeProvider? time = null)
{
    private const string RedisAssemblyName = "RedisLocking";
    private const string InMemoryAssemblyName = "RedisLocking.InMemory";

    // A record requires the digest of a request. The marker record has no request, so it uses this constant instead.
    private static readonly byte[] MarkerDigest = [1];

    // The store can't delete a record, so an obsolete marker is renewed with a lifetime that makes it expire almost immediately.
    private static readonly TimeSpan ObsoleteMarkerLifetime = TimeSpan.FromSeconds(1);

    /// <summary>Checks the registered stores, and starts to compare the active store with the one that the previous startup used.</summary>
    /// <param name="application">The name that separates this application's stored responses from other applications' responses.</param>
    public void Run(string application)
    {
        if (BuildTime.IsGeneratingDocument)
            return;

        // If a store is registered only as its concrete class, endpoints can commit responses to it, but the middleware never reads them.
        var unusedStoreType = registrations
            .Select(static service => service.ServiceType)
            .FirstOrDefault(static type => type.IsClass && type.IsAssignableTo(typeof(IAnswerStore)));
        if (unusedStoreType is not null && services.GetService<IAnswerStore>() is { } activeStore && IsBuiltInStore(activeStore))
            logger.StoreNotRegistered(unusedStoreType.Name);

        // Run in the background so that startup doesn't wait for Redis.
        _ = Task.Run(() => CompareWithPreviousStartupAsync(GetMarkerName(application)));
    }

    private static LockName GetMarkerName(string application)
    {
        var key = new RecordKey($"elsewhere {application}");
        return new LockName($"idempotency:{key.RecordName}");
    }

    // An application that stores its responses outside Redis writes a marker record to Redis at startup. If a later startup uses a built-in store and
    // finds the marker, the external store was removed, and its responses can no longer be replayed.
    private async Task CompareWithPreviousStartupAsync(LockName marker)
    {
        try
        {
            // The Redis store is identified by its assembly, because this package doesn't reference it.
            var redis = ProviderServices.FindStore(services);
            if (redis is null || GetAssemblyName(redis) is not RedisAssemblyName)
                return;

            var usesExternalStore = !IsBuiltInStore(services.GetRequiredService<IAnswerStore>());
            if (!usesExternalStore)
            {
                var previousMarker = await redis.FindAsync(marker).ConfigureAwait(false);
                if (previousMarker is null)
                    return;

                logger.PreviousStoreRemoved();
            }

            // The current time serves as the fencing token, so that each startup supersedes the marker of the previous one.
            var now = (time ?? TimeProvider.System).GetUtcNow();
            var token = new FencingToken(now.ToUnixTimeMilliseconds());
            var keepFor = usesExternalStore ? IdempotencyPolicy.MaxKeepFor : ObsoleteMarkerLifetime;
            await redis.BeginAsync(marker, token, MarkerDigest, keepFor).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            logger.PreviousStoreCheckFailed(failure);
        }
    }

    // A custom store might delegate to another registered store, so only a built-in store proves that the other store is unused.
    private static bool IsBuiltInStore(IAnswerStore store) => GetAssemblyName(store) is RedisAssemblyName or InMemoryAssemblyName;

    private static string? GetAssemblyName(IAnswerStore store) => store.GetType().Assembly.GetName().Name;
}

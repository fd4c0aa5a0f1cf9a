using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.Core.Attributes.Providers;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Logs a warning at startup if responses are stored where duplicate requests won't find them.</summary>
internal sealed class AnswerStoreCheck(
    IServiceCollection registrations, IServiceProvider services, ILogger<AnswerStoreCheck> logger, TimeProvider? time = null)
{
    private static readonly byte[] MarkVersion = [1];

    /// <param name="application">The name that separates this application's stored responses from other applications' responses.</param>
    public void Run(string application)
    {
        if (BuildTime.IsNow)
            return;

        // If a store is registered only as its concrete class, endpoints can commit responses to it, but the middleware never reads them.
        var unread = registrations
            .Select(static service => service.ServiceType)
            .FirstOrDefault(static type => type.IsClass && type.IsAssignableTo(typeof(IAnswerStore)));
        if (unread is not null && services.GetService<IAnswerStore>() is { } used && IsOfProvider(used))
            logger.StoreUnread(unread.Name);

        // Run in the background so that startup doesn't wait for Redis.
        _ = Task.Run(() => CompareWithLastStartAsync(new LockName($"idempotency:{new RecordKey($"elsewhere {application}").Place}")));
    }

    // An application that stores its responses outside Redis leaves a marker in Redis. The marker reveals that the store was later removed, when the
    // store itself can no longer be queried.
    private async Task CompareWithLastStartAsync(LockName mark)
    {
        try
        {
            if (ProviderServices.FindStore(services) is not { } redis || redis.GetType().Assembly.GetName().Name is not "RedisLocking")
                return;

            var isElsewhere = !IsOfProvider(services.GetRequiredService<IAnswerStore>());
            if (!isElsewhere && await redis.FindAsync(mark).ConfigureAwait(false) is null)
                return;
            if (!isElsewhere)
                logger.AnswersLeftBehind();

            var token = new FencingToken((time ?? TimeProvider.System).GetUtcNow().ToUnixTimeMilliseconds());
            await redis.BeginAsync(mark, token, MarkVersion, isElsewhere ? IdempotencyPolicy.MaxKeepFor : TimeSpan.FromSeconds(1)).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            logger.AnswersNotCompared(failure);
        }
    }

    // Only a built-in store is known not to read the other store. A custom store might wrap it.
    private static bool IsOfProvider(IAnswerStore store) => store.GetType().Assembly.GetName().Name is "RedisLocking" or "RedisLocking.InMemory";
}

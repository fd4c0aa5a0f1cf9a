using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.Core.Attributes.Providers;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Warns of answers that no repeated request will find.</summary>
internal sealed class AnswerStoreCheck(IServiceCollection registrations, IServiceProvider services, ILogger<AnswerStoreCheck> logger, TimeProvider? time = null)
{
    private static readonly byte[] MarkVersion = [1];

    /// <param name="application">The name that keeps the answers apart from those of other applications.</param>
    public void Run(string application)
    {
        if (BuildTime.IsNow)
            return;

        // Endpoints can commit answers to a store that is registered only by its class.
        var unread = registrations.Select(static service => service.ServiceType).FirstOrDefault(static type => type.IsClass && type.IsAssignableTo(typeof(IAnswerStore)));
        if (unread is not null && services.GetService<IAnswerStore>() is { } used && IsOfProvider(used))
            logger.StoreUnread(unread.Name);

        // The start does not wait for Redis.
        _ = Task.Run(() => CompareWithLastStartAsync(new LockName($"idempotency:{new RecordKey($"elsewhere {application}").Place}")));
    }

    // An application that keeps its answers elsewhere leaves a mark in Redis, because it cannot ask that store once it has removed it.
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

    // A store of the application may wrap the one that seems unread.
    private static bool IsOfProvider(IAnswerStore store) => store.GetType().Assembly.GetName().Name is "RedisLocking" or "RedisLocking.InMemory";
}

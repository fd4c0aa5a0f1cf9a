using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Warns of a store that is registered only by its class. Endpoints can commit answers to it, but no repeated request finds them.</summary>
internal sealed class AnswerStoreCheck(IServiceCollection registrations, IServiceProvider services, ILogger<AnswerStoreCheck> logger)
{
    public void Run()
    {
        var unread = registrations.Select(static service => service.ServiceType).FirstOrDefault(static type => type.IsClass && type.IsAssignableTo(typeof(IAnswerStore)));
        if (unread is not null && !BuildTime.IsNow && services.GetService<IAnswerStore>() is { } used && IsOfProvider(used))
            logger.StoreUnread(unread.Name);
    }

    // A store of the application may wrap the one that seems unread.
    private static bool IsOfProvider(IAnswerStore store) => store.GetType().Assembly.GetName().Name is "RedisLocking" or "RedisLocking.InMemory";
}

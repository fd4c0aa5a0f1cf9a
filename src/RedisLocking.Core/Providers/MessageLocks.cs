using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RedisLocking.Messages;

namespace RedisLocking.Providers;

/// <summary>Finds the locks of a message by its type. The attribute of each type is read once.</summary>
internal sealed class MessageLocks(ILockProvider locks, LockPolicies? policies, ILoggerFactory? loggers) : IMessageLocks
{
    private readonly ConcurrentDictionary<Type, MessageTypeLocks?> _byType = new();
    private readonly ILogger? _logger = loggers?.CreateLogger("RedisLocking.Messages");

    [RequiresUnreferencedCode(PlaceholderPath.ReadsProperties)]
    public Task RunAsync(object message, Func<CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        return RunAsync(message, WithResultAsync, cancellationToken);

        async Task<bool> WithResultAsync(CancellationToken token)
        {
            await work(token).ConfigureAwait(false);
            return true;
        }
    }

    [RequiresUnreferencedCode(PlaceholderPath.ReadsProperties)]
    public Task<TResult> RunAsync<TResult>(object message, Func<CancellationToken, Task<TResult>> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(message);
        ArgumentNullException.ThrowIfNull(work);
        var type = message.GetType();
        if (!_byType.TryGetValue(type, out var ofType))
            ofType = _byType.GetOrAdd(type, MessageTypeLocks.Find(type, locks, policies, _logger));
        return ofType is null ? work(cancellationToken) : ofType.RunAsync(message, work, onConflict: null, cancellationToken);
    }
}

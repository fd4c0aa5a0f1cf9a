using RedisLocking.Core.Requests.Messages;

namespace RedisLocking.Pipeline;

/// <summary>Determines whether a request needs the locking behaviors.</summary>
/// <typeparam name="TRequest">The type of the request.</typeparam>
internal static class SentRequest<TRequest>
    where TRequest : notnull
{
    private static readonly bool HasOwnLock = typeof(TRequest).HasOwnLock();
    private static readonly bool UsesLocksOfCase = typeof(TRequest).UsesLocksOfCase();

    // The declared cases of a union aren't sufficient, because a class that derives from one of them can have a lock.
    public static bool HasLock(TRequest request) => UsesLocksOfCase ? MessageTypes.GetMessageCase(request)?.GetType().HasOwnLock() is true : HasOwnLock;
}

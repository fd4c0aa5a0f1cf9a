namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>Represents a request in a scenario, and the lock that it acquires.</summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="Message">The message with the attribute.</param>
/// <param name="IsExclusive">Whether the lock has one holder at a time. Only such a lock is fenced.</param>
/// <param name="HasMinHold">Whether the lock remains held after its release, for the rest of the scenario.</param>
internal sealed record LockedRequest(string Name, object Message, bool IsExclusive = true, bool HasMinHold = false)
{
    public const int MinHoldMilliseconds = 60_000;

    private const string ReadWriteName = "shelf";

    private static readonly Dictionary<Act, LockedRequest> ByAct = new()
    {
        [Act.SendMutex] = new("order", new UnderMutex("order")),
        [Act.SendOtherMutex] = new("cart", new UnderMutex("cart")),
        [Act.SendWrite] = new(ReadWriteName, new UnderWriteLock(ReadWriteName)),
        [Act.SendRead] = new(ReadWriteName, new UnderReadLock(ReadWriteName), IsExclusive: false),
        [Act.SendPermits] = new("throttle", new UnderPermit("throttle"), IsExclusive: false),
        [Act.SendMutexWithMinHold] = new("click", new OneClick("click"), HasMinHold: true),
        [Act.SendPermitsWithMinHold] = new("rate", new RateLimited("rate"), IsExclusive: false, HasMinHold: true),
        [Act.SendFenced] = new("order", new InFencedTransaction("order")),
    };

    public static IEnumerable<string> Names => ByAct.Values.Select(request => request.Name).Distinct(StringComparer.Ordinal);

    /// <summary>Returns the request that a step sends, or null if it sends none.</summary>
    public static LockedRequest? Find(Act act) => ByAct.GetValueOrDefault(act);

    /// <summary>Returns a message that acquires the lock exclusively.</summary>
    public static object CreateExclusiveMessage(string name) => name == ReadWriteName ? new UnderWriteLock(name) : new UnderMutex(name);

    [Locked("{Name}")]
    private sealed record UnderMutex(string Name);

    [Locked("{Name}", Mode = LockMode.Write)]
    private sealed record UnderWriteLock(string Name);

    [Locked("{Name}", Mode = LockMode.Read)]
    private sealed record UnderReadLock(string Name);

    [Locked("{Name}", Permits = 2)]
    private sealed record UnderPermit(string Name);

    [Locked("{Name}", MinHoldMilliseconds = MinHoldMilliseconds)]
    private sealed record OneClick(string Name);

    [Locked("{Name}", Permits = 2, MinHoldMilliseconds = MinHoldMilliseconds)]
    private sealed record RateLimited(string Name);

    [Locked("{Name}"), Fenced<StoreDb>]
    private sealed record InFencedTransaction(string Name);
}

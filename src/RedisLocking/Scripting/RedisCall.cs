using RedisLocking.Availability;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>Describes a call that the <see cref="ScriptRunner"/> sends.</summary>
internal sealed class RedisCall : GatedCall
{
    private readonly TimeSpan _originalDeadline;

    /// <summary>Initializes a new instance of the <see cref="RedisCall"/> class.</summary>
    /// <param name="script">The script, or null for another command.</param>
    /// <param name="getKeys">Returns the keys, given whether the server is a Cluster. Null if the call selects its server in another way.</param>
    /// <param name="deadline">The deadline, on the clock of the runner.</param>
    public RedisCall(ServerScript? script, Func<bool, RedisKey[]>? getKeys, TimeSpan deadline)
        : base(deadline)
    {
        _originalDeadline = deadline;
        Script = script;
        GetKeys = getKeys;
        Priority = script?.Priority ?? CallPriority.Normal;
    }

    public ServerScript? Script { get; }

    public Func<bool, RedisKey[]>? GetKeys { get; }

    /// <summary>Gets a value indicating whether the call opens the connection, so that it isn't known yet whether the server is a Cluster.</summary>
    public bool OpensConnection { get; init; }

    /// <summary>Gets a value indicating whether the call was sent before, and its reply might still arrive.</summary>
    public bool IsInFlight { get; init; }

    /// <summary>
    /// Gets a value indicating whether the next attempt must wait during an outage. The first attempt of a blocked thread doesn't: waiting requires
    /// the thread pool, and an exhausted pool can be the only reason why other calls received no reply.
    /// </summary>
    public bool WaitsDuringOutage => FailureCount > 0 || (!IsInFlight && BlockedThread.Current is null);

    /// <summary>Gets the object that can extend the deadline, or null if the deadline is fixed.</summary>
    public IDeadlineExtender? Extender { get; init; }

    /// <summary>Extends the deadline if the call is still needed and its <see cref="Extender"/> allows that.</summary>
    public bool TryExtend()
    {
        if (Extender is null || IsNeeded?.Invoke() is false)
            return false;

        var extended = Extender.ExtendDeadline(_originalDeadline);
        Deadline = extended ?? Deadline;
        return extended is not null;
    }

    /// <summary>Tries to extend the deadline if too little time is left to send the call.</summary>
    public void ExtendIfLate(TimeSpan now)
    {
        if (Deadline - now <= MinAttemptTime)
            TryExtend();
    }
}

using System.Collections.Concurrent;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>Runs scripts that can be resent after a lost reply, because a duplicate or delayed call is harmless.</summary>
internal sealed class ScriptResender(ScriptRunner runner, TimeSpan operationDeadline)
{
    // For each script, a task that completes at the first connection change after the script's text was sent.
    private readonly ConcurrentDictionary<RedisScript, Task> _knownUntil = new();

    public ScriptRunner Runner => runner;

    public TimeSpan OperationDeadline => operationDeadline;

    /// <summary>Gets how long one attempt waits. It's short enough that a call that is queued behind an attempt still has most of its time left.</summary>
    public TimeSpan AttemptTimeout => operationDeadline / 8;

    /// <summary>
    /// Records that the script's text is about to be sent, unless it was already sent since the last connection change. Returns true if the call must
    /// include the text, because the server might be a new one. On a slow network, there's no time for NOSCRIPT and a second round trip.
    /// </summary>
    public bool TryMarkFirstUse(RedisScript script)
    {
        if (_knownUntil.TryGetValue(script, out var change) && !change.IsCompleted)
            return false;
        _knownUntil[script] = runner.Connection.NextChangeAsync();
        return true;
    }

    /// <summary>Creates a call without sending it.</summary>
    public ResentCall CreateCall(RedisScript script, params RedisKey[] keys) => new(this, script, _ => keys);
}

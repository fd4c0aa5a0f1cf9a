using System.Collections.Concurrent;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>Runs scripts that can be resent after a lost reply, because a duplicate or delayed call is harmless.</summary>
internal sealed class ScriptResender(ScriptRunner runner, TimeSpan operationDeadline)
{
    // For each script whose text was sent, a task that completes at the next connection change. Until then, the server is assumed to have the script.
    private readonly ConcurrentDictionary<ServerScript, Task> _knownUntil = new();

    public ScriptRunner Runner => runner;

    public TimeSpan OperationDeadline => operationDeadline;

    /// <summary>
    /// Gets how long one attempt waits for a reply. It's a small part of the operation deadline, so that a call that has to wait for another call's
    /// attempt still has most of its time left.
    /// </summary>
    public TimeSpan AttemptTimeout => operationDeadline / 8;

    /// <summary>
    /// Determines whether this is the first use of the script since the last connection change, and records the use. If it is, the call must include
    /// the script's text, because the server might not have the script. On a slow network, a NOSCRIPT error and a second round trip would take too long.
    /// </summary>
    public bool TryMarkFirstUse(ServerScript script)
    {
        if (_knownUntil.TryGetValue(script, out var change) && !change.IsCompleted)
            return false;
        _knownUntil[script] = runner.Connection.NextChangeAsync();
        return true;
    }

    /// <summary>Creates a call without sending it.</summary>
    public ResentCall CreateCall(ServerScript script, params RedisKey[] keys) => new(this, script, _ => keys);
}

using System.Collections.Concurrent;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>Runs scripts that may be sent again after a lost answer, because a second or late copy of a call does no harm.</summary>
internal sealed class ScriptResender(ScriptRunner runner, TimeSpan operationDeadline)
{
    // For each script, the next change of the connection after its text was sent.
    private readonly ConcurrentDictionary<RedisScript, Task> _knownUntil = new();

    public ScriptRunner Runner => runner;

    public TimeSpan OperationDeadline => operationDeadline;

    /// <summary>How long one attempt waits. A call that is queued behind an attempt still has most of its time afterwards.</summary>
    public TimeSpan AttemptTime => operationDeadline / 8;

    /// <summary>
    /// Whether the next call must carry the text of the script. This is true once after each change of the connection, because the
    /// server may be a new one. On a slow network, there is no time for NOSCRIPT and a second round trip.
    /// </summary>
    public bool ClaimFirstUse(RedisScript script)
    {
        if (_knownUntil.TryGetValue(script, out var change) && !change.IsCompleted)
            return false;
        _knownUntil[script] = runner.Connection.NextChangeAsync();
        return true;
    }

    /// <summary>Creates a call, which is not sent yet.</summary>
    public ResentCall CreateCall(RedisScript script, params RedisKey[] keys) => new(this, script, _ => keys);
}

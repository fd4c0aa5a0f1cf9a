using System.Runtime.CompilerServices;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Releases a lock with the server's native compare-and-delete command, which is cheaper than a script. This class probes for the command initially
/// and whenever the server might have changed, and caches the result.
/// </summary>
/// <remarks>
/// The cached result can be stale, and the nodes of a Cluster can differ. Both are harmless: a command that deletes nothing has no effect, and the
/// caller then sends its script.
/// </remarks>
internal sealed class NativeDelete(KeySpace keys)
{
    /// <summary>
    /// The number of calls that skip the command after it has deleted nothing. That usually means that a waiter had marked the lock and received it
    /// one round trip late. Under contention, this limits such delays to fewer than one release in twenty.
    /// </summary>
    public const int SkipCountAfterMiss = 20;

    private static readonly Command[] KnownCommands = [new("DELEX", Condition: "IFEQ"), new("DELIFEQ", Condition: null)];

    private static readonly RedisScript DeniedScript = RedisScript.Load("Scripting/denied.lua");

    private volatile Command? _command;
    private volatile bool _needsProbe = true;
    private bool _isProbing;
    private int _callsToSkip;

    // The commands that are known to receive a reply, and the command that the probe sent last.
    private readonly HashSet<string> _commandsWithReply = ["EVAL"];
    private string _lastCommand = "";

    /// <summary>Gets a value indicating whether the server has the command and the Redis user is allowed to send it.</summary>
    public bool IsAvailable => _command is not null;

    /// <summary>Requests another probe, because the server might have changed.</summary>
    public void Invalidate() => _needsProbe = true;

    /// <summary>Starts a probe in the background if one is due. The previous result is used until it completes.</summary>
    public void Refresh(IConnectionMultiplexer client)
    {
        if (!_needsProbe)
            return;

        var wasProbing = Interlocked.Exchange(ref _isProbing, true);
        if (!wasProbing)
            _ = RefreshAsync(client);
    }

    /// <summary>Deletes the key if it has the specified value. Returns false if nothing was changed, and throws if the outcome is unknown.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> TryDeleteAsync(IConnectionMultiplexer client, RedisKey key, string value)
    {
        if (_command is not { } command)
            return false;
        if (_callsToSkip > 0)
        {
            var remainingSkips = Interlocked.Decrement(ref _callsToSkip);
            if (remainingSkips >= 0)
                return false;
        }

        try
        {
            var call = client.GetDatabase().ExecuteAsync(command.Name, command.GetArguments(key, value), ScriptRunner.OnPrimary);
            var deletedKeys = (long)await BlockedThread.Relay(call).ConfigureAwait(false);
            if (deletedKeys == 1)
                return true;
            _callsToSkip = SkipCountAfterMiss;
        }
        catch (Exception error) when (ServerErrors.IsTransient(error))
        {
            // Fall back to the script, which is retried until a server runs it.
        }
        catch (Exception error) when (!ServerErrors.ToFailure(error).MayHaveRun)
        {
            // Servers, proxies and clients report unsupported commands differently, so any permanent error disables the command.
            _command = null;
        }

        return false;
    }

    private async Task RefreshAsync(IConnectionMultiplexer client)
    {
        var canProbeAgain = true;
        try
        {
            _needsProbe = false;
            _command = await FindAsync(client).ConfigureAwait(false);
        }
        catch (Exception error) when (!ServerErrors.IsTransient(error))
        {
            // Some proxies close the connection when they receive an unknown command. Each reconnection would then trigger another probe.
            canProbeAgain = !ServerErrors.ToFailure(error).MayHaveRun || _commandsWithReply.Contains(_lastCommand);
            _command = null;
        }
        catch (Exception)
        {
            // There's currently no primary. The connection change that provides one also triggers another probe.
        }

        Volatile.Write(ref _isProbing, !canProbeAgain);
    }

    private async Task<Command?> FindAsync(IConnectionMultiplexer client)
    {
        // A server that doesn't have these commands responds without an error.
        var described = await SendAsync(client, "COMMAND", (object[])["INFO", .. KnownCommands.Select(command => command.Name)]).ConfigureAwait(false);
        var found = KnownCommands
            .Where((_, index) => index < described.Length && !described[index].IsNull)
            .FirstOrDefault();
        if (found is null)
            return null;

        RedisValue[] call = found.Condition is null ? [found.Name, ""] : [found.Name, found.Condition, ""];
        var reply = await SendAsync(client, "EVAL", ScriptRunner.GetEvalArguments(DeniedScript, [keys.NonexistentKey], call)).ConfigureAwait(false);
        var isDenied = (long)reply == 1;
        if (isDenied)
            return null;

        // Only an actual call shows whether the client and any proxy allow the command.
        await SendAsync(client, found.Name, found.GetArguments(keys.NonexistentKey, "")).ConfigureAwait(false);
        return found;
    }

    private async Task<RedisResult> SendAsync(IConnectionMultiplexer client, string command, ICollection<object> arguments)
    {
        _lastCommand = command;
        var reply = await client.GetDatabase().ExecuteAsync(command, arguments, ScriptRunner.OnPrimary).ConfigureAwait(false);
        _commandsWithReply.Add(command);
        return reply;
    }

    private sealed record Command(string Name, string? Condition)
    {
        public object[] GetArguments(RedisKey key, string value) => Condition is null ? [key, value] : [key, Condition, value];
    }
}

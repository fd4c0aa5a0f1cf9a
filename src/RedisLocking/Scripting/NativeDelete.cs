using System.Runtime.CompilerServices;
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
    /// The number of releases that skip the command after it has deleted nothing. Such a miss usually means that a waiter had appended a mark to the
    /// lock's value. The script must then run too, so the waiter receives the lock one round trip late. Under contention, skipping the command limits
    /// this delay to fewer than one release in twenty.
    /// </summary>
    public const int SkipCountAfterMiss = 20;

    private static readonly Command[] KnownCommands = [new("DELEX", Condition: "IFEQ"), new("DELIFEQ", Condition: null)];

    private static readonly ServerScript DeniedScript = ServerScript.Load("Scripting/denied.lua");

    private volatile Command? _command;
    private volatile bool _needsProbe = true;
    private int _callsToSkip;
    private ProbeState _probeState = ProbeState.Idle;

    // The commands to which a probe has received a reply, or is assumed to (EVAL), and the command that the probe sent last. Together, they show
    // whether an unsupported command might have caused a broken connection.
    private readonly HashSet<string> _commandsWithReply = [with(StringComparer.Ordinal), "EVAL"];
    private string _lastCommand = "";

    /// <summary>Gets a value indicating whether the server has the command and the Redis user is allowed to send it.</summary>
    public bool IsAvailable => _command is not null;

    /// <summary>Gets a value indicating whether a probe is due or running. Tests wait until it's false.</summary>
    public bool IsProbePending => _needsProbe || _probeState == ProbeState.Running;

    /// <summary>Requests another probe, because the server might have changed.</summary>
    public void Invalidate() => _needsProbe = true;

    /// <summary>Starts a probe in the background if one is due. The previous result is used until it completes.</summary>
    public void Refresh(IConnectionMultiplexer client)
    {
        if (!_needsProbe)
            return;

        var previousState = Interlocked.CompareExchange(ref _probeState, ProbeState.Running, ProbeState.Idle);
        if (previousState == ProbeState.Idle)
            _ = RefreshAsync(client);
    }

    /// <summary>Deletes the key if it has the specified value. Returns false if nothing was changed, and throws if the outcome is unknown.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> TryDeleteAsync(IConnectionMultiplexer client, RedisKey key, string value, bool onReader)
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
            var call = command.Create(key, value).SendAsync(client);
            var deletedKeys = (long)await new ReplyAwaitable(call, onReader);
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
            _command = await FindUsableCommandAsync(client).ConfigureAwait(false);
        }
        catch (Exception error) when (!ServerErrors.IsTransient(error))
        {
            // Some proxies close the connection when they receive an unknown command. Each reconnection would then trigger another probe, so stop
            // probing if the outcome is unknown for a command that has never received a reply.
            canProbeAgain = !ServerErrors.ToFailure(error).MayHaveRun || _commandsWithReply.Contains(_lastCommand);
            _command = null;
        }
        catch (Exception)
        {
            // The error is transient, for example because there's no primary. The previous result is used until a connection change triggers another
            // probe.
        }

        Interlocked.Exchange(ref _probeState, canProbeAgain ? ProbeState.Idle : ProbeState.Disabled);
    }

    /// <summary>Returns the compare-and-delete command that this client can use, or null if there's none.</summary>
    private async Task<Command?> FindUsableCommandAsync(IConnectionMultiplexer client)
    {
        // COMMAND INFO returns one element per name, which is null if the server doesn't have that command.
        RedisValue[] infoArguments = ["INFO", .. KnownCommands.Select(known => known.Name)];
        var descriptions = await SendAsync(client, new ClientCommand("COMMAND", Keys: [], infoArguments)).ConfigureAwait(false);
        var command = KnownCommands
            .Where((_, index) => index < descriptions.Length && !descriptions[index].IsNull)
            .FirstOrDefault();
        if (command is null)
            return null;

        RedisValue[] sampleCall = command.Condition is null ? [command.Name, ""] : [command.Name, command.Condition, ""];
        var reply = await SendAsync(client, ClientCommand.Eval(DeniedScript.Text, [keys.NonexistentKey], sampleCall)).ConfigureAwait(false);
        var isDenied = (long)reply == 1;
        if (isDenied)
            return null;

        // Only an actual call shows whether the client and any proxy allow the command. If they don't, this call throws.
        await SendAsync(client, command.Create(keys.NonexistentKey, "")).ConfigureAwait(false);
        return command;
    }

    private async Task<RedisResult> SendAsync(IConnectionMultiplexer client, ClientCommand command)
    {
        _lastCommand = command.Name;
        var reply = await command.SendAsync(client).ConfigureAwait(false);
        _commandsWithReply.Add(command.Name);
        return reply;
    }

    private enum ProbeState
    {
        Idle,
        Running,

        /// <summary>A probe might have broken the connection, so no further probe starts.</summary>
        Disabled,
    }

    private sealed record Command(string Name, string? Condition)
    {
        public ClientCommand Create(RedisKey key, string value) => new(Name, [key], Condition is null ? [value] : [Condition, value]);
    }
}

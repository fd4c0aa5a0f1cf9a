using System.Runtime.CompilerServices;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// The server's own command that deletes a key if it has a certain value. It costs less than a script. This class asks whether there is one,
/// at first and whenever the server may be another one, and keeps the answer.
/// </summary>
/// <remarks>
/// The answer can be outdated, and the nodes of a Cluster can differ. That does no harm: a command that deletes nothing has changed
/// nothing, and the caller then sends its script.
/// </remarks>
internal sealed class NativeDelete(KeySpace keys)
{
    /// <summary>
    /// How many calls skip the command after it has deleted nothing. Mostly a waiter has marked the lock then, and has got it a round trip
    /// later. Under contention, this happens to fewer than one release in twenty.
    /// </summary>
    public const int PauseAfterMiss = 20;

    private static readonly Command[] Known = [new("DELEX", Condition: "IFEQ"), new("DELIFEQ", Condition: null)];

    private static readonly RedisScript Denied = RedisScript.Load("Scripting/denied.lua");

    private volatile Command? _command;
    private volatile bool _hasQuestion = true;
    private bool _isAsking;
    private int _pause;

    // The commands that are known to get an answer, and the one that a question has sent last.
    private readonly HashSet<string> _answered = ["EVAL"];
    private string _asked = "";

    /// <summary>Whether the server has the command, and this user may send it.</summary>
    public bool IsAvailable => _command is not null;

    /// <summary>The server may be another one.</summary>
    public void AskAgain() => _hasQuestion = true;

    /// <summary>Asks in the background, if that is due. Until the answer comes, the last one is used.</summary>
    public void Refresh(IConnectionMultiplexer client)
    {
        if (_hasQuestion && !Interlocked.Exchange(ref _isAsking, true))
            _ = RefreshAsync(client);
    }

    /// <summary>Deletes the key if it has this value. Returns false if nothing was changed. Throws if that is unknown.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> TryAsync(IConnectionMultiplexer client, RedisKey key, string value)
    {
        if (_command is not { } command || (_pause > 0 && Interlocked.Decrement(ref _pause) >= 0))
            return false;

        try
        {
            var call = client.GetDatabase().ExecuteAsync(command.Name, command.Arguments(key, value), ScriptRunner.OnPrimary);
            if ((long)await BlockedThread.Relay(call).ConfigureAwait(false) == 1)
                return true;
            _pause = PauseAfterMiss;
        }
        catch (Exception error) when (ServerErrors.IsPassing(error))
        {
            // The script is sent until a server runs it.
        }
        catch (Exception error) when (!ServerErrors.ToFailure(error).MayHaveRun)
        {
            // Servers, proxies and clients word their refusals differently, so each lasting one counts.
            _command = null;
        }

        return false;
    }

    private async Task RefreshAsync(IConnectionMultiplexer client)
    {
        var mayAskAgain = true;
        try
        {
            _hasQuestion = false;
            _command = await FindAsync(client).ConfigureAwait(false);
        }
        catch (Exception error) when (!ServerErrors.IsPassing(error))
        {
            // Some proxies close the connection when they get an unknown command. Each new connection would lead to the next question.
            mayAskAgain = !ServerErrors.ToFailure(error).MayHaveRun || _answered.Contains(_asked);
            _command = null;
        }
        catch (Exception)
        {
            // There is no primary now. The change of the connection that brings one also repeats the question.
        }

        Volatile.Write(ref _isAsking, !mayAskAgain);
    }

    private async Task<Command?> FindAsync(IConnectionMultiplexer client)
    {
        // An older server answers this without an error.
        var described = await AskAsync(client, "COMMAND", (object[])["INFO", .. Known.Select(command => command.Name)]).ConfigureAwait(false);
        if (Known.Where((_, index) => index < described.Length && !described[index].IsNull).FirstOrDefault() is not { } found)
            return null;

        RedisValue[] call = found.Condition is null ? [found.Name, ""] : [found.Name, found.Condition, ""];
        if ((long)await AskAsync(client, "EVAL", ScriptRunner.Eval(Denied, [keys.Missing], call)).ConfigureAwait(false) == 1)
            return null;

        // Only a call shows whether the client and a proxy allow it.
        await AskAsync(client, found.Name, found.Arguments(keys.Missing, "")).ConfigureAwait(false);
        return found;
    }

    private async Task<RedisResult> AskAsync(IConnectionMultiplexer client, string command, ICollection<object> arguments)
    {
        _asked = command;
        var answer = await client.GetDatabase().ExecuteAsync(command, arguments, ScriptRunner.OnPrimary).ConfigureAwait(false);
        _answered.Add(command);
        return answer;
    }

    private sealed record Command(string Name, string? Condition)
    {
        public object[] Arguments(RedisKey key, string value) => Condition is null ? [key, value] : [key, Condition, value];
    }
}

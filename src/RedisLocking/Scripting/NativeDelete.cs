using System.Runtime.CompilerServices;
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
    private bool _wasAnswered;
    private int _pause;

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
            if ((long)await command.SendAsync(client, key, value).ConfigureAwait(false) == 1)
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
            _wasAnswered = true;
        }
        catch (Exception error) when (!ServerErrors.IsPassing(error))
        {
            // Some proxies close the connection when they get an unknown command. Each new connection would lead to the next question.
            _wasAnswered |= !ServerErrors.ToFailure(error).MayHaveRun;
            (_command, mayAskAgain) = (null, _wasAnswered);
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
        var described = await client.GetDatabase().ExecuteAsync("COMMAND", (object[])["INFO", .. Known.Select(command => command.Name)], ScriptRunner.OnPrimary).ConfigureAwait(false);
        if (Known.Where((_, index) => index < described.Length && !described[index].IsNull).FirstOrDefault() is not { } found)
            return null;

        RedisValue[] call = found.Condition is null ? [found.Name, ""] : [found.Name, found.Condition, ""];
        if ((long)await client.GetDatabase().ExecuteAsync("EVAL", ScriptRunner.Eval(Denied, [keys.Missing], call), ScriptRunner.OnPrimary).ConfigureAwait(false) == 1)
            return null;

        // Only a call shows whether the client and a proxy allow it.
        await found.SendAsync(client, keys.Missing, "").ConfigureAwait(false);
        return found;
    }

    private sealed record Command(string Name, string? Condition)
    {
        public Task<RedisResult> SendAsync(IConnectionMultiplexer client, RedisKey key, string value) =>
            client.GetDatabase().ExecuteAsync(Name, Condition is null ? [key, value] : (object[])[key, Condition, value], ScriptRunner.OnPrimary);
    }
}

using Microsoft.Extensions.Logging;
using RedisLocking.Diagnostics;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Replaces our own client if it does not recover although its server can be reached. StackExchange.Redis can lose a connection that is opened
/// while the previous one is still closing. It then reports for seconds that it is connecting, or forever that it is connected, and has no
/// connection. It also does not notice a server that disappeared without closing the connection, and waits as long as TCP retransmits.
/// </summary>
/// <remarks>
/// The client is in one of three states.
/// <list type="bullet">
/// <item><b>Trusted</b>: nothing is checked. A failed connection, or a call without a connection or an answer, makes the client suspected.</item>
/// <item><b>Suspected</b>: the client has <see cref="AnswerTimeout"/> to recover. Then a ping is sent on each of its connections. If all are
/// answered, the client is trusted again. Otherwise it gets a rival.</item>
/// <item><b>Rivalled</b>: a second client connects with the same options, and both are checked repeatedly. If the first client is answered on
/// all connections, or the rival on no others, the rival is closed and the first client is trusted, because the missing servers are down. If the
/// rival is answered where the first client is not, the rival replaces it. New calls and subscriptions then use the rival. The former client is
/// closed after <see cref="DrainTimeout"/>, so that its calls can end. A call that is lost then may have run. While neither client is answered,
/// the server is down. Both continue to try, and the rival is replaced from time to time, because it may be stuck too.</item>
/// </list>
/// With Sentinels, <see cref="PrimaryFollower"/> does the same. A client of the application is never replaced.
/// </remarks>
internal sealed class ClientWatch(
    Func<Task<IConnectionMultiplexer>> connect, Func<IConnectionMultiplexer?> current, Func<IConnectionMultiplexer, bool> moveTo, MonotonicClock clock, ILogger logger) : IAsyncDisposable
{
    /// <summary>Long enough for two or three attempts of the client to connect.</summary>
    public static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestRivalry = TimeSpan.FromSeconds(15);

    private readonly CancellationTokenSource _closing = new();
    private Task _watching = Task.CompletedTask;
    private Task _leaving = Task.CompletedTask;
    private Task<IConnectionMultiplexer>? _rival;
    private TimeSpan _rivalSince;
    private int _suspicions;

    /// <summary>Reports a problem with a connection or a call. Every failed call is reported here.</summary>
    public void Suspect()
    {
        if (Interlocked.Increment(ref _suspicions) == 1)
            Volatile.Write(ref _watching, WatchAsync());
    }

    public async ValueTask DisposeAsync()
    {
        // Later reports start nothing.
        Interlocked.Add(ref _suspicions, int.MaxValue / 2);
        await _closing.CancelAsync().ConfigureAwait(false);
        await Volatile.Read(ref _watching).ConfigureAwait(false);
        await _leaving.ConfigureAwait(false);
        DropRival();
    }

    private async Task WatchAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (true)
        {
            var seen = Volatile.Read(ref _suspicions);
            await PauseAsync(AnswerTimeout).ConfigureAwait(false);
            if (_closing.IsCancellationRequested)
                return;
            if (await IsTrustedAsync().ConfigureAwait(false) && Interlocked.CompareExchange(ref _suspicions, 0, seen) == seen)
                return;
        }
    }

    /// <summary>Checks the client once. Returns false if another check is needed.</summary>
    private async Task<bool> IsTrustedAsync()
    {
        if (current() is not { } client)
            return true;

        var answers = await ClientAnswers.AskAsync(client, AnswerTimeout, clock, _closing.Token).ConfigureAwait(false);
        if (answers.AreComplete || _closing.IsCancellationRequested)
        {
            DropRival();
            return true;
        }

        var rival = await RivalAsync().ConfigureAwait(false);
        var rivals = rival is null ? ClientAnswers.None : await ClientAnswers.AskAsync(rival, AnswerTimeout, clock, _closing.Token).ConfigureAwait(false);
        if (rivals.ReachMoreThan(answers))
            Replace(client, rival!);
        else if (answers.AreNone || rivals.AreNone)
            return false;

        DropRival();
        return true;
    }

    private void Replace(IConnectionMultiplexer former, IConnectionMultiplexer rival)
    {
        using var critical = TimeCritical.Enter();
        if (!moveTo(rival))
            return;
        _rival = null;
        if (logger.IsEnabled(LogLevel.Warning))
            logger.ClientReplaced(string.Join(", ", former.GetEndPoints().Select(EndPointText.Of)));
        _leaving = Task.WhenAll(_leaving, LeaveAsync(former));
    }

    /// <summary>The rival, if it is connected. Null if it is still connecting.</summary>
    private async Task<IConnectionMultiplexer?> RivalAsync()
    {
        if (_rival is { IsFaulted: true } or { IsCanceled: true } || (_rival is not null && clock.Now - _rivalSince > LongestRivalry))
            DropRival();
        if (_rival is null)
        {
            _rivalSince = clock.Now;
            _rival = ConnectAsync();
        }

        await Task.WhenAny(_rival, PauseAsync(AnswerTimeout)).ConfigureAwait(false);
        return _rival.IsCompletedSuccessfully ? _rival.Result : null;
    }

    private async Task<IConnectionMultiplexer> ConnectAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return await connect().ConfigureAwait(false);
    }

    private void DropRival()
    {
        _ = ClientClosing.AbortAsync(_rival);
        _rival = null;
    }

    private async Task LeaveAsync(IConnectionMultiplexer former)
    {
        await PauseAsync(DrainTimeout).ConfigureAwait(false);
        await former.CloseAsync(allowCommandsToComplete: false).ConfigureAwait(false);
    }

    private async Task PauseAsync(TimeSpan pause) =>
        await Task.Delay(pause, clock.Provider, _closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}

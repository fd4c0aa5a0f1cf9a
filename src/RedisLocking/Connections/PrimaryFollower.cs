using System.Net;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Connects only to the server that the Sentinels report as the primary. A previous primary that comes back accepts writes until it's reconfigured,
/// and those writes are lost. A newly reported server is connected immediately, and is used as soon as it confirms that it's a primary. A client
/// of the same primary that is stuck or can't authenticate is replaced in the same way (compare <see cref="ClientWatch"/>).
/// </summary>
internal sealed class PrimaryFollower : IAsyncDisposable
{
    // While there is a problem, this is the minimum interval between checks, and the timeout for a server's reply to the role query.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    // Polling covers missed events. A primary that is cut off from its Sentinels, but not from this process, is used for up to this long.
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    // The timeout of the first role query, which includes connecting.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    // The previous client stays open for this long, for callers that obtained it just before it was replaced.
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _closing = new();
    private readonly SentinelGroup _sentinels;
    private readonly ClientFactory _factory;
    private readonly MonotonicClock _clock;
    private readonly ILogger _logger;
    private TaskCompletionSource _lookAgain = NewSignal();
    private Task _opening = Task.CompletedTask;
    private Task _following = Task.CompletedTask;
    private Task _leaving = Task.CompletedTask;
    private Peer? _primary;
    private Peer? _next;
    private TimeSpan? _silentSince;

    public PrimaryFollower(ClientFactory factory, MonotonicClock clock, ILogger logger)
    {
        _factory = factory;
        _clock = clock;
        _logger = logger;
        _sentinels = new SentinelGroup(factory, LookAgain, clock);
    }

    /// <summary>Gets or sets the callback that receives the client of the next primary. It returns false if the connection was closed.</summary>
    public Func<IConnectionMultiplexer, bool> OnMoved { get; set; } = static _ => false;

    /// <summary>Gets the reason why a new client for the primary or a Sentinel couldn't be configured or authenticated, or null.</summary>
    public string? Trouble => _next?.Factory.Trouble ?? _sentinels.Trouble;

    /// <summary>Connects to the primary, and tracks it from then on. Calls must not overlap, and must stop after the first success.</summary>
    /// <exception cref="NoPrimaryException">The Sentinels report no primary, or it's unreachable.</exception>
    public Task<IConnectionMultiplexer> OpenAsync()
    {
        var opening = OpenOnceAsync();
        _opening = opening;
        return opening;
    }

    /// <summary>Reports a problem with the primary or with a call to it.</summary>
    public void LookAgain() => Volatile.Read(ref _lookAgain).TrySetResult();

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _following.ConfigureAwait(false);
        await _leaving.ConfigureAwait(false);
        if (_next is { } next)
            await next.DisposeAsync().ConfigureAwait(false);
        await _sentinels.DisposeAsync().ConfigureAwait(false);
        _closing.Dispose();
    }

    private async Task<IConnectionMultiplexer> OpenOnceAsync()
    {
        ObjectDisposedException.ThrowIf(_closing.IsCancellationRequested, typeof(ILockProvider));
        var answer = await _sentinels.FindPrimaryAsync().ConfigureAwait(false);
        var named = await NextAsync(answer.Primary).ConfigureAwait(false);
        if (!await SaysPrimaryAsync(named, AnswerTimeout).ConfigureAwait(false))
        {
            var why = named.Refusal is { } refusal ? $": {refusal}" : "";
            throw new NoPrimaryException(
                $"{EndPointText.Of(answer.Primary)}, which the Sentinels report as the primary of '{_sentinels.Service}', does not respond as a primary{why}");
        }

        _primary = _next;
        _next = null;
        _following = FollowAsync();
        return _primary!.Multiplexer;
    }

    private async Task FollowAsync()
    {
        while (!_closing.IsCancellationRequested)
        {
            Volatile.Write(ref _lookAgain, NewSignal());
            var settled = await LookAsync().ConfigureAwait(false);
            await PauseAsync(RetryInterval).ConfigureAwait(false);
            if (settled)
                await Task.WhenAny(_lookAgain.Task, PauseAsync(PollInterval)).ConfigureAwait(false);
        }
    }

    /// <summary>Checks the primary once. Returns true if there is no problem.</summary>
    private async Task<bool> LookAsync()
    {
        try
        {
            var answer = await _sentinels.FindPrimaryAsync().ConfigureAwait(false);
            if (answer.Primary.Equals(_primary!.EndPoint))
            {
                if (await SaysPrimaryAsync(_primary, RetryInterval).ConfigureAwait(false))
                {
                    _silentSince = null;
                    await DropNextAsync().ConfigureAwait(false);
                    return !answer.Changing;
                }

                // The client gets some time to recover. After that, it might be stuck, so a new client is tried concurrently.
                _silentSince ??= _clock.Now;
                if (_clock.Now - _silentSince < ServerQuestion.AnswerTimeout)
                    return false;
            }

            var next = await NextAsync(answer.Primary).ConfigureAwait(false);
            if (!await SaysPrimaryAsync(next, RetryInterval).ConfigureAwait(false))
                return false;
            Move(next);
            return !answer.Changing;
        }
        catch (NoPrimaryException)
        {
            // No Sentinel responds, but the primary might still work.
            return false;
        }
    }

    private void Move(Peer next)
    {
        using var critical = TimeCritical.Enter();
        var former = _primary!;
        if (!OnMoved(next.Multiplexer))
            return;
        _primary = next;
        _next = null;
        _silentSince = null;
        if (next.EndPoint.Equals(former.EndPoint))
            _logger.ClientReplaced(EndPointText.Of(next.EndPoint));
        else if (_logger.IsEnabled(LogLevel.Information))
            _logger.PrimaryMoved(_sentinels.Service, EndPointText.Of(former.EndPoint), EndPointText.Of(next.EndPoint));
        _leaving = Task.WhenAll(_leaving, LeaveAsync(former));
    }

    private async Task LeaveAsync(Peer former)
    {
        await PauseAsync(DrainTimeout).ConfigureAwait(false);
        await former.DisposeAsync().ConfigureAwait(false);
    }

    // A disconnected client is replaced, because it would wait before it reconnects.
    private async ValueTask<Peer> NextAsync(EndPoint endPoint)
    {
        var same = endPoint.Equals(_next?.EndPoint) ? _next : null;
        if (same is { IsCutOff: false })
            return same;
        var dropped = _next;
        var next = new Peer(same?.Factory ?? _factory.For(ConnectionText.OfPrimary(_factory.Options, endPoint)));
        _next = next;
        if (dropped is not null)
            await dropped.DisposeAsync().ConfigureAwait(false);
        return next;
    }

    private async ValueTask DropNextAsync()
    {
        if (_next is not { } dropped)
            return;
        _next = null;
        await dropped.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<bool> SaysPrimaryAsync(Peer peer, TimeSpan patience)
    {
        try
        {
            return await peer.IsPrimaryAsync().WaitAsync(patience, _clock.Provider).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private async Task PauseAsync(TimeSpan pause) =>
        await Task.Delay(pause, _clock.Provider, _closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}

using System.Net;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Connects only to the server that the Sentinels name as the primary. A former primary that comes back accepts writes until it is reconfigured,
/// and these writes are lost. A newly named server is connected at once, and used as soon as it reports itself as a primary. A client of the same
/// primary that is stuck or refused is replaced in the same way (see <see cref="ClientWatch"/>).
/// </summary>
internal sealed class PrimaryFollower : IAsyncDisposable
{
    // During a problem: the shortest interval between questions to the Sentinels and the next primary, and the timeout of their answers.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    // Without a problem, in case an event was missed. A primary that is cut off from its Sentinels but not from us is used for this long.
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    // For the first call, which must connect.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    // For callers that got the former connection just before it was replaced.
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

    /// <summary>Passes on the connection to the next primary. Returns false if it is no longer needed.</summary>
    public Func<IConnectionMultiplexer, bool> OnMoved { get; set; } = static _ => false;

    /// <summary>Why a new client could not be set up or log in, at the primary or at a Sentinel. Null if there is no such problem.</summary>
    public string? Trouble => _next?.Factory.Trouble ?? _sentinels.Trouble;

    /// <summary>Connects to the primary, and follows it from then on. Must be called once at a time, until it succeeds.</summary>
    /// <exception cref="NoPrimaryException">The Sentinels name no primary, or it cannot be reached. The message says which.</exception>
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
                $"{EndPointText.Of(answer.Primary)}, which the Sentinels name as the primary of '{_sentinels.Service}', does not answer as one{why}");
        }

        (_primary, _next) = (_next, null);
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

                // The client gets some time to recover. After that it may be stuck, and another one is tried beside it.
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
            // No Sentinel answers, but the primary may still work.
            return false;
        }
    }

    private void Move(Peer next)
    {
        using var critical = TimeCritical.Enter();
        var former = _primary!;
        if (!OnMoved(next.Multiplexer))
            return;
        (_primary, _next, _silentSince) = (next, null, null);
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

    // A connection that was cut is replaced, because the client would wait before it tries again.
    private async ValueTask<Peer> NextAsync(EndPoint endPoint)
    {
        var same = endPoint.Equals(_next?.EndPoint) ? _next : null;
        if (same is { IsCutOff: false })
            return same;
        var (dropped, next) = (_next, new Peer(same?.Factory ?? _factory.For(ConnectionText.OfPrimary(_factory.Options, endPoint))));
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

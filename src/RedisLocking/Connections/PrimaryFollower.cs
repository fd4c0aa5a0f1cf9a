using System.Net;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Keeps the library connected only to the server that the Sentinels report as the primary. This matters because a previous primary that comes back
/// accepts writes until it's reconfigured, and those writes are lost. When the Sentinels report a new server, this class connects to it immediately,
/// and switches to it as soon as the server confirms that it's a primary. If the current client is stuck or can't authenticate, it's replaced in the
/// same way, even if the primary hasn't changed. Without Sentinels, <see cref="ClientMonitor"/> replaces faulty clients instead.
/// </summary>
internal sealed class PrimaryFollower : IAsyncDisposable
{
    // While there is a problem, this is the minimum interval between checks, and the timeout for a server's reply to the role query.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    // The Sentinels are also polled, in case one of their events is missed. A primary that is cut off from its Sentinels, but not from this process,
    // can therefore remain in use for up to this long.
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    // The timeout of the first role query, which includes connecting.
    private static readonly TimeSpan FirstReplyTimeout = TimeSpan.FromSeconds(1);

    // The previous client stays open for this long, for callers that obtained it just before it was replaced.
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _closing = new();
    private readonly SentinelGroup _sentinels;
    private readonly ClientFactory _factory;
    private readonly MonotonicClock _clock;
    private readonly ILogger _logger;
    private TaskCompletionSource _checkRequested = CreateSignal();
    private Task _opening = Task.CompletedTask;
    private Task _following = Task.CompletedTask;
    private Task _closingPrevious = Task.CompletedTask;
    private PrimaryCandidate? _primary;

    // The server that the Sentinels have reported, but that hasn't yet confirmed that it's a primary.
    private PrimaryCandidate? _candidate;
    private TimeSpan? _unresponsiveSince;

    // Whether a connection was closed while the primary was unresponsive, as it is when the server restarts.
    private bool _wasDisconnected;

    public PrimaryFollower(ClientFactory factory, MonotonicClock clock, ILogger logger)
    {
        _factory = factory;
        _clock = clock;
        _logger = logger;
        _sentinels = new SentinelGroup(factory, RequestCheck, clock);
    }

    /// <summary>Gets or sets the callback that receives the client of the next primary. It returns false if the connection was closed.</summary>
    public Func<IConnectionMultiplexer, bool> TrySwitchClient { get; set; } = static _ => false;

    /// <summary>Gets the reason why a new client for the primary or a Sentinel couldn't be configured or authenticated, or null.</summary>
    public string? FailureReason => _candidate?.Factory.FailureReason ?? _sentinels.FailureReason;

    /// <summary>Connects to the primary, and tracks it from then on. Calls must not overlap, and must stop after the first success.</summary>
    /// <exception cref="NoPrimaryException">The Sentinels report no primary, or it's unreachable.</exception>
    public Task<IConnectionMultiplexer> OpenAsync()
    {
        var opening = OpenOnceAsync();
        _opening = opening;
        return opening;
    }

    /// <summary>Reports a problem with the primary or with a call to it.</summary>
    public void RequestCheck() => Volatile.Read(ref _checkRequested).TrySetResult();

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _following.ConfigureAwait(false);
        await _closingPrevious.ConfigureAwait(false);
        if (_candidate is { } next)
            await next.DisposeAsync().ConfigureAwait(false);
        await _sentinels.DisposeAsync().ConfigureAwait(false);
        _closing.Dispose();
    }

    private async Task<IConnectionMultiplexer> OpenOnceAsync()
    {
        ObjectDisposedException.ThrowIf(_closing.IsCancellationRequested, typeof(ILockProvider));
        var reply = await _sentinels.FindPrimaryAsync().ConfigureAwait(false);
        var candidate = await GetOrCreateCandidateAsync(reply.Primary).ConfigureAwait(false);
        var isPrimary = await candidate.IsPrimaryAsync(FirstReplyTimeout).ConfigureAwait(false);
        if (!isPrimary)
        {
            var detail = candidate.RejectionReason is { } rejection ? $": {rejection}" : "";
            var address = EndPointFormatter.Format(reply.Primary);
            throw new NoPrimaryException(
                $"{address}, which the Sentinels report as the primary of '{_sentinels.Service}', does not respond as a primary{detail}");
        }

        _primary = _candidate;
        _candidate = null;
        _following = FollowAsync();
        return _primary!.Multiplexer;
    }

    private async Task FollowAsync()
    {
        while (!_closing.IsCancellationRequested)
        {
            Volatile.Write(ref _checkRequested, CreateSignal());
            var isHealthy = await CheckAsync().ConfigureAwait(false);
            await PauseAsync(RetryInterval).ConfigureAwait(false);
            if (isHealthy)
                await Task.WhenAny(_checkRequested.Task, PauseAsync(PollInterval)).ConfigureAwait(false);
        }
    }

    /// <summary>Checks the primary once. Returns true if there is no problem.</summary>
    private async Task<bool> CheckAsync()
    {
        try
        {
            var reply = await _sentinels.FindPrimaryAsync().ConfigureAwait(false);
            if (reply.Primary.Equals(_primary!.EndPoint))
            {
                var isStillPrimary = await _primary.IsPrimaryAsync(RetryInterval).ConfigureAwait(false);
                if (isStillPrimary)
                {
                    _unresponsiveSince = null;
                    _wasDisconnected = false;
                    await DropCandidateAsync().ConfigureAwait(false);
                    return !reply.IsChanging;
                }

                // The client gets some time to recover. After that, it might be stuck, so a new client is tried concurrently.
                _unresponsiveSince ??= _clock.Now;
                _wasDisconnected |= ClientTopology.HasClosedConnection(_primary.Multiplexer);
                if (_clock.Now - _unresponsiveSince < ServerQuery.ReplyTimeout)
                    return false;
            }

            var next = await GetOrCreateCandidateAsync(reply.Primary).ConfigureAwait(false);
            var isNextPrimary = await next.IsPrimaryAsync(RetryInterval).ConfigureAwait(false);
            if (!isNextPrimary)
                return false;
            SwitchTo(next);
            return !reply.IsChanging;
        }
        catch (NoPrimaryException)
        {
            // No Sentinel responds, but the primary might still work.
            return false;
        }
    }

    private void SwitchTo(PrimaryCandidate next)
    {
        using var critical = TimeCritical.Enter();
        var previous = _primary!;
        if (!TrySwitchClient(next.Multiplexer))
            return;
        _primary = next;
        _candidate = null;
        LogSwitch(previous.EndPoint, next.EndPoint);
        _unresponsiveSince = null;
        _wasDisconnected = false;
        _closingPrevious = Task.WhenAll(_closingPrevious, ClosePreviousAsync(previous));
    }

    private void LogSwitch(EndPoint previous, EndPoint next)
    {
        var previousAddress = EndPointFormatter.Format(previous);
        var nextAddress = EndPointFormatter.Format(next);
        if (!next.Equals(previous))
            _logger.PrimaryChanged(_sentinels.Service, previousAddress, nextAddress);
        else if (_wasDisconnected)
            _logger.ClientRecreated(nextAddress, ClientTopology.ClosedConnectionReason);
        else
            _logger.UnresponsiveClientReplaced(nextAddress);
    }

    private async Task ClosePreviousAsync(PrimaryCandidate previous)
    {
        await PauseAsync(DrainTimeout).ConfigureAwait(false);
        await previous.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the candidate for a server, and stores it in <c>_candidate</c>.</summary>
    private async ValueTask<PrimaryCandidate> GetOrCreateCandidateAsync(EndPoint endPoint)
    {
        var existing = endPoint.Equals(_candidate?.EndPoint) ? _candidate : null;
        if (existing is { ShouldBeReplaced: false })
            return existing;

        var dropped = _candidate;
        var factory = existing?.Factory ?? _factory.WithOptions(ClientOptions.ForPrimary(_factory.Options, endPoint));
        var next = new PrimaryCandidate(factory, _clock);
        _candidate = next;
        if (dropped is not null)
            await dropped.DisposeAsync().ConfigureAwait(false);
        return next;
    }

    private async ValueTask DropCandidateAsync()
    {
        if (_candidate is not { } dropped)
            return;
        _candidate = null;
        await dropped.DisposeAsync().ConfigureAwait(false);
    }

    private async Task PauseAsync(TimeSpan pause) =>
        await Task.Delay(pause, _clock.Provider, _closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}

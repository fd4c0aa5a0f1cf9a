using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Events;

namespace RedisLocking.Server.Overview;

/// <summary>
/// Polls the locks in the store, and shares each poll among all clients. The results update the <see cref="LockIndex"/>, and reveal changes that no service
/// instance reported as an event, such as an expired lease.
/// </summary>
internal sealed class LockSurvey : IDisposable
{
    /// <summary>The maximum number of locks for which the differences between two polls are reported as events.</summary>
    private const int MaxLocksForEvents = 20_000;

    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(900);
    private static readonly TimeSpan MinWaiterPollInterval = TimeSpan.FromMilliseconds(400);

    /// <summary>How long a request waits for a poll before it continues with a partial result.</summary>
    private static readonly TimeSpan MaxPollWait = TimeSpan.FromMilliseconds(250);

    private readonly ILockAdministration _administration;
    private readonly LockIndex _index;
    private readonly LockEvents _events;
    private readonly WaitingRequests _requests;
    private readonly TimeProvider _time;
    private readonly ILogger<LockSurvey> _logger;
    private readonly CancellationTokenSource _disposed = new();
    private readonly SharedOperation _fullPoll;
    private readonly SharedOperation _waiterPoll;
    private bool _hasTooManyLocks;

    // Completes when a poll has read a page that isn't its last.
    private TaskCompletionSource _nextPartialPage = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public LockSurvey(
        ILockAdministration administration, LockIndex index, LockEvents events, WaitingRequests requests, TimeProvider time, ILogger<LockSurvey> logger)
    {
        _administration = administration;
        _index = index;
        _events = events;
        _requests = requests;
        _time = time;
        _logger = logger;
        _fullPoll = new SharedOperation(ReadAllAsync, MinPollInterval, time);
        _waiterPoll = new SharedOperation(ReadLocksWithWaitersAsync, MinWaiterPollInterval, time);
    }

    /// <summary>Gets the start time of the last finished poll of the locks that have waiters, or null if none has finished.</summary>
    public DateTimeOffset? WaitersReadAt => _waiterPoll.ResultTime;

    /// <summary>Polls all locks, unless they were polled recently.</summary>
    /// <exception cref="LockUnavailableException">The store didn't respond.</exception>
    public Task PollAsync() => _fullPoll.EnsureFreshAsync();

    /// <summary>
    /// Refreshes the index with a poll of the locks that have waiters and a less frequent poll of all locks. Both scan every key in the store, so a poll
    /// that takes longer than <see cref="MaxPollWait"/> continues in the background.
    /// </summary>
    /// <exception cref="LockUnavailableException">The store didn't respond.</exception>
    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        _index.MarkInUse();
        var poll = _fullPoll.EnsureFreshAsync(isUrgent: _index.ReadAt is null);
        var waiterPoll = _waiterPoll.EnsureFreshAsync();
        await WaitBrieflyAsync(waiterPoll, cancellationToken);

        // A poll is also slow during an outage. Continue only if it completes or reads another page, so that old data isn't reported as current.
        var progress = await Task.WhenAny(waiterPoll, Volatile.Read(ref _nextPartialPage).Task).WaitAsync(cancellationToken);
        await progress;
        await WaitBrieflyAsync(poll, cancellationToken);
    }

    public void Dispose()
    {
        _disposed.Cancel();
        _disposed.Dispose();
    }

    private async Task WaitBrieflyAsync(Task poll, CancellationToken cancellationToken)
    {
        try
        {
            await poll.WaitAsync(MaxPollWait, _time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // The poll continues in the background.
        }
    }

    private async Task ReadAllAsync()
    {
        var startedAt = _time.GetUtcNow();

        // Events are derived by comparing complete lists of locks, so buffer the locks. If there are more than MaxLocksForEvents, this poll reports no
        // events, and the remaining locks are written directly to the index.
        var firstLocks = new List<LockInfo>();
        var count = 0;
        await foreach (var info in ReadPagesAsync(_administration.ListAsync))
        {
            count++;
            if (count <= MaxLocksForEvents)
            {
                firstLocks.Add(info);

                // Until the first poll completes, clients see the locks that it has found so far.
                if (_index is { IsInUse: true, ReadAt: null })
                    _index.Update(info);
                continue;
            }

            var isFirstBeyondEventLimit = count == MaxLocksForEvents + 1;
            if (isFirstBeyondEventLimit)
            {
                StopReportingEvents(firstLocks);
                UpdateIndex(firstLocks);
            }

            var indexNeedsMoreLocks = _index.IsInUse && count <= LockIndex.MaxLocks;
            if (!indexNeedsMoreLocks)
                break;
            _index.Update(info);
        }

        if (count <= MaxLocksForEvents)
        {
            ReportEvents(firstLocks, startedAt);
            UpdateIndex(firstLocks); // Update the index last, because the events also update it, but contain less information about a lock.
        }

        if (_index.IsInUse)
            _index.CompletePoll(startedAt, isComplete: count <= LockIndex.MaxLocks);
        else
            _index.Clear();
    }

    private async Task ReadLocksWithWaitersAsync()
    {
        var found = new Dictionary<LockName, LockInfo>(); // A lock can appear on two pages.
        await foreach (var info in ReadPagesAsync(_administration.ListWaitedForAsync))
            found[info.Name] = info;
        _index.UpdateWaiters(found.Values);
    }

    private async IAsyncEnumerable<LockInfo> ReadPagesAsync(Func<string, string?, int, CancellationToken, ValueTask<LockPage>> list)
    {
        string? cursor = null;
        do
        {
            var page = await list(string.Empty, cursor, ILockAdministration.MaxPageSize, _disposed.Token);
            foreach (var info in page.Locks)
                yield return _requests.IncludeLocalWaiters(info);
            cursor = page.Next;
            if (cursor is not null)
                Interlocked.Exchange(ref _nextPartialPage, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
        while (cursor is not null);
    }

    private void UpdateIndex(List<LockInfo> locks)
    {
        foreach (var info in locks)
            _index.Update(info);
    }

    private void ReportEvents(List<LockInfo> allLocks, DateTimeOffset pollStartedAt)
    {
        _hasTooManyLocks = false;
        _events.ApplyPoll(allLocks, pollStartedAt, _time.GetUtcNow());
    }

    private void StopReportingEvents(List<LockInfo> firstLocks)
    {
        _events.StopPolling(firstLocks);
        if (!_hasTooManyLocks)
            _logger.TooManyLocksToPoll(MaxLocksForEvents);
        _hasTooManyLocks = true;
    }
}

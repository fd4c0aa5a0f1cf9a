using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Events;

namespace RedisLocking.Server.Overview;

/// <summary>Reads the locks of the store for all clients together: for the index, and for events that no replica reported.</summary>
internal sealed class LockSurvey : IDisposable
{
    /// <summary>If there are more locks than this, the changes between two polls are not reported as events.</summary>
    private const int MostForEvents = 20_000;

    private static readonly TimeSpan BetweenPasses = TimeSpan.FromMilliseconds(900);
    private static readonly TimeSpan BetweenLooksAtQueues = TimeSpan.FromMilliseconds(400);

    /// <summary>How long a reader waits for a poll. After that it gets what was found so far.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMilliseconds(250);

    private readonly ILockAdministration _administration;
    private readonly LockIndex _index;
    private readonly LockEvents _events;
    private readonly WaitingRequests _requests;
    private readonly TimeProvider _time;
    private readonly ILogger<LockSurvey> _logger;
    private readonly CancellationTokenSource _disposed = new();
    private readonly SharedWork _passes;
    private readonly SharedWork _looksAtQueues;
    private bool _isTooMuch;

    public LockSurvey(ILockAdministration administration, LockIndex index, LockEvents events, WaitingRequests requests, TimeProvider time, ILogger<LockSurvey> logger)
    {
        (_administration, _index, _events, _requests, _time, _logger) = (administration, index, events, requests, time, logger);
        _passes = new SharedWork(ReadAllAsync, BetweenPasses, time);
        _looksAtQueues = new SharedWork(ReadWaitedForAsync, BetweenLooksAtQueues, time);
    }

    /// <summary>Completes when all locks were read recently.</summary>
    /// <exception cref="LockUnavailableException">The store did not answer.</exception>
    public Task PassAsync() => _passes.DoneAsync();

    /// <summary>
    /// Updates the index. It always reads the locks with waiters, because this is fast. It reads the others as often as the store can
    /// bear it.
    /// </summary>
    /// <exception cref="LockUnavailableException">The store did not answer.</exception>
    public async Task FreshenAsync(CancellationToken cancellationToken)
    {
        _index.Want();
        var pass = _passes.DoneAsync(isUrgent: _index.ReadAt is null);
        await _looksAtQueues.DoneAsync().WaitAsync(cancellationToken);
        try
        {
            await pass.WaitAsync(WaitTimeout, _time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // There are many locks. The poll continues.
        }
    }

    public void Dispose()
    {
        _disposed.Cancel();
        _disposed.Dispose();
    }

    private async Task ReadAllAsync()
    {
        var began = _time.GetUtcNow();
        var first = new List<LockInfo>();
        var count = 0;
        await foreach (var one in PagesAsync(_administration.ListAsync))
        {
            if (++count <= MostForEvents)
            {
                first.Add(one);
                continue;
            }

            if (count == MostForEvents + 1)
            {
                GiveUpEvents(first);
                first.ForEach(_index.See);
            }

            if (!_index.IsWanted || count > LockIndex.MostLocks)
                break;
            _index.See(one);
        }

        if (count <= MostForEvents)
        {
            _isTooMuch = false;
            _events.Look(first, began, _time.GetUtcNow());
            first.ForEach(_index.See); // After the events, which contain less about a lock.
        }

        if (_index.IsWanted)
            _index.Settle(began, isComplete: count <= LockIndex.MostLocks);
        else
            _index.Clear();
    }

    private async Task ReadWaitedForAsync()
    {
        var found = new Dictionary<LockName, LockInfo>(); // Two pages may contain the same lock.
        await foreach (var one in PagesAsync(_administration.ListWaitedForAsync))
            found[one.Name] = one;
        _index.SeeWaitedFor(found.Values);
    }

    private async IAsyncEnumerable<LockInfo> PagesAsync(Func<string, string?, int, CancellationToken, ValueTask<LockPage>> list)
    {
        string? cursor = null;
        do
        {
            var page = await list("", cursor, ILockAdministration.MaxPageSize, _disposed.Token);
            foreach (var one in page.Locks)
                yield return _requests.Count(one);
            cursor = page.Next;
        }
        while (cursor is not null);
    }

    private void GiveUpEvents(List<LockInfo> first)
    {
        _events.GiveUpLooking(first);
        if (!_isTooMuch)
            _logger.TooManyToPatrol(MostForEvents);
        _isTooMuch = true;
    }
}

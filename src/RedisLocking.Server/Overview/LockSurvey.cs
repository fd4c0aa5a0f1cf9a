using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Events;

namespace RedisLocking.Server.Overview;

/// <summary>Polls the store on behalf of all clients, to update the index and to detect events that no service instance reported.</summary>
internal sealed class LockSurvey : IDisposable
{
    /// <summary>The maximum number of locks for which the differences between two polls are reported as events.</summary>
    private const int MostForEvents = 20_000;

    private static readonly TimeSpan BetweenPasses = TimeSpan.FromMilliseconds(900);
    private static readonly TimeSpan BetweenLooksAtQueues = TimeSpan.FromMilliseconds(400);

    /// <summary>How long a request waits for a poll before it continues with a partial result.</summary>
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

    public LockSurvey(
        ILockAdministration administration, LockIndex index, LockEvents events, WaitingRequests requests, TimeProvider time, ILogger<LockSurvey> logger)
    {
        _administration = administration;
        _index = index;
        _events = events;
        _requests = requests;
        _time = time;
        _logger = logger;
        _passes = new SharedWork(ReadAllAsync, BetweenPasses, time);
        _looksAtQueues = new SharedWork(ReadWaitedForAsync, BetweenLooksAtQueues, time);
    }

    /// <summary>Polls all locks, unless they were polled recently.</summary>
    /// <exception cref="LockUnavailableException">The store didn't respond.</exception>
    public Task PassAsync() => _passes.DoneAsync();

    /// <summary>
    /// Refreshes the index. It waits for the locks with waiters, which are fast to read. The other locks are polled at a rate that limits the load on the
    /// store.
    /// </summary>
    /// <exception cref="LockUnavailableException">The store didn't respond.</exception>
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
            // There are many locks. The poll continues in the background.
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
            count++;
            if (count <= MostForEvents)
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
            first.ForEach(_index.See); // Update the index last, because the events contain less information about a lock.
        }

        if (_index.IsWanted)
            _index.Settle(began, isComplete: count <= LockIndex.MostLocks);
        else
            _index.Clear();
    }

    private async Task ReadWaitedForAsync()
    {
        var found = new Dictionary<LockName, LockInfo>(); // A lock can appear on two pages.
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

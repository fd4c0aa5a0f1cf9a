namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Determines from the conflicts of one endpoint when to warn that a request keeps blocking its duplicates.</summary>
/// <remarks>The request might run in another process, so its duration is measured from when the first duplicate started to wait for it.</remarks>
internal sealed class StuckKeyDetector
{
    /// <summary>The time after which a request is reported. It equals the default wait, and the default TTL of a crashed process's lock.</summary>
    public const int MinSeconds = 30;

    /// <summary>The limit for the log if many requests hang concurrently. An omitted request can be reported at its next conflict.</summary>
    public const int MaxWarningsPerMinute = 10;

    /// <summary>The number of requests that are tracked. The oldest is removed first.</summary>
    public const int MaxRequests = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<(LockName, FencingToken), BlockingRequest> _requests = [];
    private readonly Queue<(LockName, FencingToken)> _insertionOrder = [];
    private DateTimeOffset _minuteStart;
    private int _warningsInMinute;

    /// <summary>Records that a duplicate request was rejected or stopped waiting. Returns true if the caller must log the warning.</summary>
    /// <param name="lockName">The name of the key's lock.</param>
    /// <param name="holder">The fencing token of the running request, which distinguishes it from previous attempts with the same key.</param>
    /// <param name="waited">How long the duplicate has waited.</param>
    /// <param name="now">The current time.</param>
    public bool RecordConflict(LockName lockName, FencingToken holder, TimeSpan waited, DateTimeOffset now)
    {
        lock (_gate)
        {
            var request = GetOrAdd_NeedsLock((lockName, holder));
            var waitStart = now - waited;
            if (waitStart < request.FirstWaitStart)
                request.FirstWaitStart = waitStart;

            var blockedSeconds = (now - request.FirstWaitStart).TotalSeconds;
            if (request.IsReported || blockedSeconds < MinSeconds)
                return false;

            request.IsReported = TryCountWarning_NeedsLock(now);
            return request.IsReported;
        }
    }

    private BlockingRequest GetOrAdd_NeedsLock((LockName, FencingToken) id)
    {
        if (_requests.TryGetValue(id, out var request))
            return request;
        if (_requests.Count == MaxRequests)
            _requests.Remove(_insertionOrder.Dequeue());

        request = new BlockingRequest();
        _requests.Add(id, request);
        _insertionOrder.Enqueue(id);
        return request;
    }

    private bool TryCountWarning_NeedsLock(DateTimeOffset now)
    {
        if ((now - _minuteStart).Duration() >= TimeSpan.FromMinutes(1))
        {
            _minuteStart = now;
            _warningsInMinute = 0;
        }

        _warningsInMinute++;
        return _warningsInMinute <= MaxWarningsPerMinute;
    }

    private sealed class BlockingRequest
    {
        public DateTimeOffset FirstWaitStart { get; set; } = DateTimeOffset.MaxValue;

        public bool IsReported { get; set; }
    }
}

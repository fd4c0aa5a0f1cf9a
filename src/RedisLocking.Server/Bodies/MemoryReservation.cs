namespace RedisLocking.Server.Bodies;

/// <summary>Represents a request's share of a <see cref="MemoryBudget"/>. It tracks how long the request has been waiting for its client.</summary>
/// <param name="time">The clock.</param>
/// <param name="disconnect">Aborts the request.</param>
/// <param name="release">Returns the memory to the budget.</param>
internal sealed class MemoryReservation(TimeProvider time, Action disconnect, Action<MemoryReservation> release) : IDisposable
{
    private readonly Lock _gate = new();
    private long? _transferStartedAt; // Null while the request isn't waiting for its client.
    private bool _isDisposed;

    /// <summary>Records that the request is now reading from or writing to its client.</summary>
    public void StartTransfer()
    {
        lock (_gate)
            _transferStartedAt = time.GetTimestamp();
    }

    /// <summary>Records that the request is no longer waiting for its client.</summary>
    public void EndTransfer()
    {
        lock (_gate)
            _transferStartedAt = null;
    }

    /// <summary>Aborts the request if its current transfer has reached the time limit. The request then releases the reservation.</summary>
    public void DisconnectIfSlow(TimeSpan maxTransferTime)
    {
        // The lock prevents the request from completing. After it completes, the connection could be serving another request.
        lock (_gate)
        {
            if (_isDisposed || _transferStartedAt is not { } startedAt)
                return;
            if (time.GetElapsedTime(startedAt) < maxTransferTime)
                return;
            _transferStartedAt = null;
            disconnect();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
        }

        release(this);
    }
}

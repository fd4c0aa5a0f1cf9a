using RedisLocking.Optimistic.Calls;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Reserve;

/// <summary>Reserves Redis memory for locks. A write that grows the store is admitted only if it fits below the <see cref="MemoryLimit"/>.</summary>
/// <remarks>
/// A memory reading doesn't include later writes from this or other service instances. Each reading therefore admits only a small share of the available
/// memory, or a single write, before the memory is read again. An instance thus exceeds the limit by at most one share or one write. A write is rejected
/// only by a reading that started after the write arrived, so a delete takes effect immediately. In Redis Cluster, the primary with the least available
/// memory determines the result.
/// </remarks>
/// <param name="limit">The limit.</param>
/// <param name="read">Reads the memory, as <see cref="RedisMemory"/> does.</param>
/// <param name="maxWait">The maximum time that a write waits for readings and for other writes.</param>
/// <param name="time">The clock.</param>
internal sealed class LockReserve(
    MemoryLimit limit, Func<CancellationToken, Task<IReadOnlyList<ServerMemory>>> read, TimeSpan maxWait, TimeProvider time) : IDisposable
{
    // The number of service instances that can use their shares of the available memory concurrently.
    private const int ShareCount = 16;
    private const long MaxShareBytes = 4 * 1024 * 1024;

    // The index of the keys can exceed the limit by one eighth, because an operator must list the values to find the ones to delete.
    private const int IndexHeadroomDivisor = 8;

    private static readonly TimeSpan MaxReadingAge = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RereadDelay = TimeSpan.FromMilliseconds(5);

    // Writes are admitted one at a time, in order. This semaphore guards the next two fields.
    private readonly SemaphoreSlim _semaphore = new(1, 1);
    private Reading? _lastReading;
    private long _unmeasuredBytes;

    private long _readingCount;
    private long _pendingBytes;
    private long _rejectedCount;

    /// <summary>Gets the number of writes that were rejected at the limit.</summary>
    public long RejectedCount => Interlocked.Read(ref _rejectedCount);

    /// <summary>Waits until a write can be sent.</summary>
    /// <returns>An object to dispose when Redis has replied to the write, or null if the limit has no effect on this Redis server.</returns>
    /// <exception cref="ProblemException">The write doesn't fit, or Redis didn't respond.</exception>
    public async Task<IDisposable?> AdmitAsync(MemoryGrowth growth, CancellationToken cancellationToken)
    {
        var readingsBefore = Interlocked.Read(ref _readingCount);
        using var timeout = new CancellationTokenSource(maxWait, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await _semaphore.WaitAsync(linked.Token);
            try
            {
                return await AdmitCoreAsync(growth, readingsBefore, linked.Token);
            }
            finally
            {
                _semaphore.Release();
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw ProblemException.NotSent();
        }
    }

    public void Dispose() => _semaphore.Dispose();

    private async Task<IDisposable?> AdmitCoreAsync(MemoryGrowth growth, long readingsBefore, CancellationToken cancellationToken)
    {
        for (var hasRead = false; ; hasRead = true)
        {
            // A reading that started after the write arrived is valid for it, no matter how long the reading took.
            var isNew = _lastReading?.Number > readingsBefore;
            if (_lastReading is { Servers.Count: > 0 } last && (isNew || time.GetElapsedTime(last.StartedAt) < MaxReadingAge))
            {
                if (last.Servers.Min(server => GetAvailableBytes(server, growth.IsIndex)) is not { } available)
                    return null;
                var allowance = _unmeasuredBytes == 0 ? available : Math.Min(available / ShareCount, MaxShareBytes);
                if (_unmeasuredBytes + growth.Bytes <= allowance)
                    return Admit(growth.Bytes);
                if (isNew && growth.Bytes > available)
                    throw Reject();
            }
            else if (isNew)
            {
                throw ProblemException.NotSent();
            }

            if (hasRead)
                await Task.Delay(RereadDelay, time, cancellationToken);
            await ReadAsync(cancellationToken);
        }
    }

    private async Task ReadAsync(CancellationToken cancellationToken)
    {
        // The reading might not include the writes that are in flight.
        var number = Interlocked.Increment(ref _readingCount);
        var startedAt = time.GetTimestamp();
        var pendingBytes = Interlocked.Read(ref _pendingBytes);
        var servers = await read(cancellationToken);
        _lastReading = new Reading(number, startedAt, servers);
        _unmeasuredBytes = pendingBytes;
    }

    private long? GetAvailableBytes(ServerMemory server, bool isIndex)
    {
        var maxBytes = limit.GetBytes(server);
        var headroom = isIndex ? maxBytes / IndexHeadroomDivisor : 0;
        return maxBytes + headroom - server.Used;
    }

    private Admission Admit(long bytes)
    {
        _unmeasuredBytes += bytes;
        Interlocked.Add(ref _pendingBytes, bytes);
        return new Admission(this, bytes);
    }

    private ProblemException Reject()
    {
        Interlocked.Increment(ref _rejectedCount);
        return ProblemException.StoreFull($"Redis has reached {MemoryLimit.Name}, which reserves the rest of its memory for locks.");
    }

    private sealed record Reading(long Number, long StartedAt, IReadOnlyList<ServerMemory> Servers);

    private sealed class Admission(LockReserve reserve, long bytes) : IDisposable
    {
        public void Dispose() => Interlocked.Add(ref reserve._pendingBytes, -bytes);
    }
}

using RedisLocking.Optimistic.Calls;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Reserve;

/// <summary>Reserves Redis memory for locks by rejecting other writes that would raise the memory usage above the <see cref="MemoryLimit"/>.</summary>
/// <remarks>
/// <para>
/// Decisions are based on a <em>reading</em>, which is a snapshot of the memory usage of Redis. A reading doesn't include later writes from this or other
/// service instances. After each reading, an instance therefore admits either a single write or writes that total a small share of the available memory,
/// and then reads the usage again. As a result, an instance exceeds the limit by at most one share or one write.
/// </para>
/// <para>
/// A write is rejected for lack of memory only on the basis of a reading that started after the write arrived, so memory that a deletion frees can be used
/// immediately. In Redis Cluster, the primary with the least available memory determines the result.
/// </para>
/// </remarks>
/// <param name="limit">The memory limit.</param>
/// <param name="readMemory">Reads the memory usage of each primary, as <see cref="RedisMemory"/> does.</param>
/// <param name="maxWait">The maximum time that a write waits for readings and for other writes.</param>
/// <param name="time">The clock.</param>
internal sealed class LockReserve(
    MemoryLimit limit, Func<CancellationToken, Task<IReadOnlyList<ServerMemory>>> readMemory, TimeSpan maxWait, TimeProvider time) : IDisposable
{
    // One share is the available memory divided by this number, so that this many service instances can use their shares concurrently.
    private const int ShareCount = 16;
    private const long MaxShareBytes = 4 * 1024 * 1024;

    // Writes to the index that lists the stored values can exceed the limit by one eighth, because an operator must list the values to find ones to delete.
    private const int IndexHeadroomDivisor = 8;

    private static readonly TimeSpan MaxReadingAge = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RereadDelay = TimeSpan.FromMilliseconds(5);

    // Writes are admitted one at a time, in order. This semaphore guards the next two fields.
    private readonly SemaphoreSlim _semaphore = new(1, 1);
    private Reading? _lastReading;

    // The size of the admitted writes that the last reading might not include.
    private long _unmeasuredBytes;

    // The size of the admitted writes to which Redis hasn't replied yet.
    private long _pendingBytes;
    private long _readingCount;
    private long _rejectedCount;

    /// <summary>Gets the number of writes that were rejected at the limit.</summary>
    public long RejectedCount => Interlocked.Read(ref _rejectedCount);

    /// <summary>Waits until a write can be sent.</summary>
    /// <returns>An object to dispose when Redis has replied to the write, or null if the limit has no effect on this Redis server.</returns>
    /// <exception cref="ProblemException">The write doesn't fit, or Redis didn't respond.</exception>
    public async Task<IDisposable?> AdmitAsync(MemoryGrowth growth, CancellationToken cancellationToken)
    {
        var readingCountAtArrival = Interlocked.Read(ref _readingCount);
        using var timeout = new CancellationTokenSource(maxWait, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await _semaphore.WaitAsync(linked.Token);
            try
            {
                return await AdmitCoreAsync(growth, readingCountAtArrival, linked.Token);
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

    private async Task<IDisposable?> AdmitCoreAsync(MemoryGrowth growth, long readingCountAtArrival, CancellationToken cancellationToken)
    {
        for (var hasRead = false; ; hasRead = true)
        {
            var isReadAfterArrival = _lastReading?.SequenceNumber > readingCountAtArrival;
            if (FindUsableReading(isReadAfterArrival) is { } reading)
            {
                var minAvailable = reading.Servers.Min(server => GetAvailableBytes(server, growth.IsIndex));
                if (minAvailable is not { } available)
                    return null;
                if (CanAdmit(growth.Bytes, available))
                    return Admit(growth.Bytes);
                if (isReadAfterArrival && growth.Bytes > available)
                    throw RecordRejection();
            }
            else if (isReadAfterArrival)
            {
                // No primary replied to the reading.
                throw ProblemException.NotSent();
            }

            // There's no usable reading, or it can neither admit nor reject this write, so read the memory again.
            if (hasRead)
                await Task.Delay(RereadDelay, time, cancellationToken);
            await RefreshReadingAsync(cancellationToken);
        }
    }

    /// <summary>Returns the last reading, or null if there is none, if it includes no server, or if it's too old.</summary>
    private Reading? FindUsableReading(bool isReadAfterArrival)
    {
        if (_lastReading is not { Servers.Count: > 0 } reading)
            return null;

        // A reading that started after the write arrived is valid for it, no matter how long the reading took.
        var isRecent = isReadAfterArrival || time.GetElapsedTime(reading.StartedAt) < MaxReadingAge;
        return isRecent ? reading : null;
    }

    private bool CanAdmit(long bytes, long availableBytes)
    {
        // A single write can use all of the available memory. Multiple writes must fit in this instance's share of it.
        var isOnlyWrite = _unmeasuredBytes == 0;
        var allowance = isOnlyWrite ? availableBytes : Math.Min(availableBytes / ShareCount, MaxShareBytes);
        return _unmeasuredBytes + bytes <= allowance;
    }

    private async Task RefreshReadingAsync(CancellationToken cancellationToken)
    {
        var sequenceNumber = Interlocked.Increment(ref _readingCount);
        var startedAt = time.GetTimestamp();

        // The reading might not include the writes that are in flight, so they remain unmeasured.
        var pendingBytes = Interlocked.Read(ref _pendingBytes);
        var servers = await readMemory(cancellationToken);
        _lastReading = new Reading(sequenceNumber, startedAt, servers);
        _unmeasuredBytes = pendingBytes;
    }

    /// <summary>Returns the memory that remains below the limit, or null if the limit in bytes or the usage of the server is unknown.</summary>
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

    /// <summary>Counts a rejected write, and returns the exception to throw for it.</summary>
    private ProblemException RecordRejection()
    {
        Interlocked.Increment(ref _rejectedCount);
        return ProblemException.StoreFull($"Redis has reached {MemoryLimit.Name}, which reserves the rest of its memory for locks.");
    }

    private sealed record Reading(long SequenceNumber, long StartedAt, IReadOnlyList<ServerMemory> Servers);

    private sealed class Admission(LockReserve reserve, long bytes) : IDisposable
    {
        public void Dispose() => Interlocked.Add(ref reserve._pendingBytes, -bytes);
    }
}

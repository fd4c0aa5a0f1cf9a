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
/// <param name="longestWait">The maximum time that a write waits for readings and for other writes.</param>
/// <param name="time">The clock.</param>
internal sealed class LockReserve(
    MemoryLimit limit, Func<CancellationToken, Task<IReadOnlyList<ServerMemory>>> read, TimeSpan longestWait, TimeProvider time) : IDisposable
{
    // The number of service instances that can use their shares of the available memory concurrently.
    private const int Shares = 16;
    private const long LargestShare = 4 * 1024 * 1024;

    // The index can exceed the limit by one eighth, because an operator must list the values to find the ones to delete.
    private const int PartForIndex = 8;

    private static readonly TimeSpan LongestAge = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseForWrites = TimeSpan.FromMilliseconds(5);

    // Writes are admitted one at a time, in order. This semaphore guards the next two fields.
    private readonly SemaphoreSlim _turn = new(1, 1);
    private Reading? _last;
    private long _unseenBytes;

    private long _readings;
    private long _unansweredBytes;
    private long _refused;

    /// <summary>Gets the number of writes that were rejected at the limit.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    /// <summary>Waits until a write can be sent.</summary>
    /// <returns>An object to dispose when Redis has replied to the write, or null if the limit has no effect on this Redis server.</returns>
    /// <exception cref="ProblemException">The write doesn't fit, or Redis didn't respond.</exception>
    public async Task<IDisposable?> AdmitAsync(Growth growth, CancellationToken cancellationToken)
    {
        var readingsBefore = Interlocked.Read(ref _readings);
        using var late = new CancellationTokenSource(longestWait, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            await _turn.WaitAsync(either.Token);
            try
            {
                return await AdmitInTurnAsync(growth, readingsBefore, either.Token);
            }
            finally
            {
                _turn.Release();
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw ProblemException.NotSent();
        }
    }

    public void Dispose() => _turn.Dispose();

    private async Task<IDisposable?> AdmitInTurnAsync(Growth growth, long readingsBefore, CancellationToken cancellationToken)
    {
        for (var hasRead = false; ; hasRead = true)
        {
            // A reading that started after the write arrived is valid for it, no matter how long the reading took.
            var isNew = _last?.Number > readingsBefore;
            if (_last is { Servers.Count: > 0 } last && (isNew || time.GetElapsedTime(last.Began) < LongestAge))
            {
                if (last.Servers.Min(server => RoomOn(server, growth.IsIndex)) is not { } room)
                    return null;
                var allowance = _unseenBytes == 0 ? room : Math.Min(room / Shares, LargestShare);
                if (_unseenBytes + growth.Bytes <= allowance)
                    return Admit(growth.Bytes);
                if (isNew && growth.Bytes > room)
                    throw Refuse();
            }
            else if (isNew)
            {
                throw ProblemException.NotSent();
            }

            if (hasRead)
                await Task.Delay(PauseForWrites, time, cancellationToken);
            await ReadAsync(cancellationToken);
        }
    }

    private async Task ReadAsync(CancellationToken cancellationToken)
    {
        // The reading might not include the writes that are in flight.
        var number = Interlocked.Increment(ref _readings);
        var began = time.GetTimestamp();
        var unanswered = Interlocked.Read(ref _unansweredBytes);
        _last = new Reading(number, began, await read(cancellationToken));
        _unseenBytes = unanswered;
    }

    private long? RoomOn(ServerMemory server, bool isIndex)
    {
        var most = limit.On(server);
        return most + (isIndex ? most / PartForIndex : 0) - server.Used;
    }

    private Admitted Admit(long bytes)
    {
        _unseenBytes += bytes;
        Interlocked.Add(ref _unansweredBytes, bytes);
        return new Admitted(this, bytes);
    }

    private ProblemException Refuse()
    {
        Interlocked.Increment(ref _refused);
        return ProblemException.StoreFull($"Redis has reached {MemoryLimit.Name}, which reserves the rest of its memory for locks.");
    }

    private sealed record Reading(long Number, long Began, IReadOnlyList<ServerMemory> Servers);

    private sealed class Admitted(LockReserve reserve, long bytes) : IDisposable
    {
        public void Dispose() => Interlocked.Add(ref reserve._unansweredBytes, -bytes);
    }
}

using RedisLocking.Optimistic.Calls;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Reserve;

/// <summary>Keeps room in Redis for locks: admits a write that grows the store only if it fits below the <see cref="MemoryLimit"/>.</summary>
/// <remarks>
/// A reading of the memory misses later writes, also those of other replicas. So it admits only a small share of the room that it has
/// found, or a single write, and then the memory is read again. A replica therefore exceeds the limit by one share or one write at most.
/// Only a reading that began after a write arrived refuses it, so a delete makes room at once. In a Cluster, the fullest primary decides.
/// </remarks>
/// <param name="limit">The limit.</param>
/// <param name="read">Reads the memory, as <see cref="RedisMemory"/> does.</param>
/// <param name="longestWait">How long a write may wait for readings and for other writes.</param>
/// <param name="time">The clock.</param>
internal sealed class LockReserve(MemoryLimit limit, Func<CancellationToken, Task<IReadOnlyList<ServerMemory>>> read, TimeSpan longestWait, TimeProvider time) : IDisposable
{
    // This many replicas can use their shares of the same room at once.
    private const int Shares = 16;
    private const long LargestShare = 4 * 1024 * 1024;

    // An operator lists the values to find those to delete. So the index may exceed the limit by this part of it.
    private const int PartForIndex = 8;

    private static readonly TimeSpan LongestAge = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseForWrites = TimeSpan.FromMilliseconds(5);

    // Writes are admitted one at a time and in their order. Their turn guards the next two fields.
    private readonly SemaphoreSlim _turn = new(1, 1);
    private Reading? _last;
    private long _unseenBytes;

    private long _readings;
    private long _unansweredBytes;
    private long _refused;

    /// <summary>How many writes were refused at the limit.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    /// <summary>Waits until a write may be sent.</summary>
    /// <returns>Dispose it when Redis has answered the write. Null if the limit has no effect on this Redis.</returns>
    /// <exception cref="ProblemException">There is no room, or Redis does not answer.</exception>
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
            // A reading that began after the write arrived counts for it, however long the reading took.
            var isNew = _last?.Number > readingsBefore;
            if (_last is { Servers.Count: > 0 } last && (isNew || time.GetElapsedTime(last.Began) < LongestAge))
            {
                if (last.Servers.Min(server => RoomOn(server, growth.IsIndex)) is not { } room)
                    return null;
                if (_unseenBytes + growth.Bytes <= (_unseenBytes == 0 ? room : Math.Min(room / Shares, LargestShare)))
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
        // The reading may come before the writes that are on their way.
        var (number, began, unanswered) = (Interlocked.Increment(ref _readings), time.GetTimestamp(), Interlocked.Read(ref _unansweredBytes));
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
        return ProblemException.StoreFull($"Redis has reached {MemoryLimit.Name}, which keeps the rest of its memory for locks.");
    }

    private sealed record Reading(long Number, long Began, IReadOnlyList<ServerMemory> Servers);

    private sealed class Admitted(LockReserve reserve, long bytes) : IDisposable
    {
        public void Dispose() => Interlocked.Add(ref reserve._unansweredBytes, -bytes);
    }
}

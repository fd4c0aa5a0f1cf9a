using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;

namespace RedisLocking.Optimistic.Calls;

/// <summary>
/// Pools the IDs, called lanes, that Redis uses to deduplicate this client's writes. A lane is used by one write batch at a time. Redis stores
/// the number and the reply of the last batch in each lane, so a batch that is resent isn't executed again (see <c>record.lua</c>). The number of
/// lanes is the peak number of write batches in flight.
/// </summary>
internal sealed class LanePool
{
    private const string ClientIdAlphabet = "abcdefghijkmnpqrstuvwxyz23456789";
    private const int ClientIdLength = 12;

    private readonly string _clientId = RandomNumberGenerator.GetString(ClientIdAlphabet, ClientIdLength);
    private readonly ConcurrentStack<string> _freeLanes = new();
    private int _laneCount;
    private long _lastCallNumber;

    /// <summary>Rents a lane that no other call is using.</summary>
    public string Rent()
    {
        if (_freeLanes.TryPop(out var lane))
            return lane;

        var laneNumber = Interlocked.Increment(ref _laneCount);
        return string.Create(CultureInfo.InvariantCulture, $"{_clientId}:{laneNumber}");
    }

    /// <summary>Returns a lane after its call has completed or was abandoned. The next call in the lane supersedes an abandoned call.</summary>
    public void Return(string lane) => _freeLanes.Push(lane);

    /// <summary>
    /// Returns the number for a call. The caller must rent the lane first, so that the number is greater than the numbers of all previous
    /// calls in that lane.
    /// </summary>
    public long NextNumber() => Interlocked.Increment(ref _lastCallNumber);
}

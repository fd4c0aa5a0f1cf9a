using System.Runtime.InteropServices;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;

namespace RedisLocking.Optimistic.Sequences;

/// <summary>Represents a sequence of a <see cref="RedisVersionedStore"/>.</summary>
/// <param name="key">The key of the sequence.</param>
/// <param name="requestedRange">The range that the application specified, or null.</param>
/// <param name="calls">The object that sends the calls.</param>
internal sealed class RedisSequence(StoreKey key, SequenceOptions? requestedRange, StoreCallDispatcher calls) : ISequence
{
    // The outcomes of sequence.lua other than success.
    private const int Rejected = 0;
    private const int RangeMismatch = 2;

    public string Name => key.Name;

    public SequenceOptions Options => requestedRange ?? SequenceOptions.Unbounded;

    public async ValueTask<SequenceRange> NextAsync(int count = 1, CancellationToken cancellationToken = default)
    {
        SequenceSteps.ThrowIfMoreThanRange(Options, Name, count);
        var (succeeded, number, range) = await CallAsync(SequenceCall.WriteKind, "next", count, cancellationToken).ConfigureAwait(false);
        return succeeded ? new SequenceRange(number, count, range) : throw SequenceSteps.CreateExhaustedException(range, Name, number, count);
    }

    public async ValueTask<long> PeekAsync(CancellationToken cancellationToken = default)
    {
        var result = await CallAsync(SequenceCall.ReadKind, "peek", amount: 0, cancellationToken).ConfigureAwait(false);
        return result.Number;
    }

    public async ValueTask SetAsync(long number, CancellationToken cancellationToken = default)
    {
        if (requestedRange is not null)
            SequenceSteps.ThrowIfOutside(requestedRange, Name, number);
        var (succeeded, _, range) = await CallAsync(SequenceCall.WriteKind, "set", number, cancellationToken).ConfigureAwait(false);
        if (!succeeded)
            SequenceSteps.ThrowIfOutside(range, Name, number);
    }

    public async ValueTask<long> AddAsync(long amount, CancellationToken cancellationToken = default)
    {
        var (succeeded, number, range) = await CallAsync(SequenceCall.WriteKind, "add", amount, cancellationToken).ConfigureAwait(false);
        return succeeded ? number : throw SequenceSteps.CreateOutOfRangeException(range, Name, number, amount);
    }

    public async ValueTask<bool> TryReturnAsync(SequenceRange numbers, CancellationToken cancellationToken = default)
    {
        SequenceSteps.ThrowIfEmpty(numbers);
        var result = await CallAsync(SequenceCall.WriteKind, "return", numbers.Count, cancellationToken, numbers.First).ConfigureAwait(false);
        return result.Succeeded;
    }

    public async ValueTask SetRangeAsync(SequenceOptions range, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(range);
        await CallAsync(new SequenceCall(SequenceCall.WriteKind, key, "range", amount: 0, first: 0, range), cancellationToken).ConfigureAwait(false);
    }

    private Task<SequenceResult> CallAsync(
        CallKind kind, string command, long amount, CancellationToken cancellationToken, long first = 0) =>
        CallAsync(new SequenceCall(kind, key, command, amount, first, requestedRange), cancellationToken);

    private async Task<SequenceResult> CallAsync(SequenceCall call, CancellationToken cancellationToken)
    {
        var reply = await calls.RunAsync(call, cancellationToken).ConfigureAwait(false);
        var outcome = reply.ReadNumber();
        var number = reply.ReadNumber();
        var range = SequenceCall.ReadRange(reply);
        if (outcome == RangeMismatch)
            throw new SequenceRangeException(Name, range);
        return new SequenceResult(Succeeded: outcome != Rejected, number, range);
    }

    /// <summary>Represents the reply of <c>sequence.lua</c>.</summary>
    /// <param name="Succeeded">Whether the command was executed. If false, nothing was changed.</param>
    /// <param name="Number">The first allocated number after a successful allocation; otherwise, the next number of the sequence.</param>
    /// <param name="Range">The range that applies to the sequence.</param>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct SequenceResult(bool Succeeded, long Number, SequenceOptions Range);
}

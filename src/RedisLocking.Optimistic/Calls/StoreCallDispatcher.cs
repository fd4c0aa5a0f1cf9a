using System.Collections.Concurrent;
using RedisLocking.Optimistic.Diagnostics;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Calls;

/// <summary>
/// Passes each store call to the queue for its kind, and records its duration. If the caller limits its Redis memory with a <see cref="CallMeter"/>, a call
/// that can add data must first be admitted: the meter can reserve memory for it, or throw to reject it.
/// </summary>
internal sealed class StoreCallDispatcher(ScriptRunner runner, StoreKeys keys, StoreMetrics metrics, TimeSpan operationDeadline)
{
    private readonly CallSender _sender = new(runner, keys, operationDeadline);
    private readonly ConcurrentDictionary<CallKind, CallQueue> _queues = new();

    /// <summary>Sends a call and returns its reply.</summary>
    /// <param name="call">The call. It can be sent only once.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <exception cref="StoreUnavailableException">Redis did not respond within the timeout, or returned an error.</exception>
    public Task<PartReply> RunAsync(StoreCall call, CancellationToken cancellationToken)
    {
        if (call.Meter is not { Admit: not null } meter)
            return SendAsync(call, cancellationToken);

        // Only a call that can add data to the store must be admitted.
        var growth = call.Growth;
        return growth.Bytes > 0 ? AdmitAndSendAsync(call, meter, growth, cancellationToken) : SendAsync(call, cancellationToken);
    }

    private async Task<PartReply> AdmitAndSendAsync(StoreCall call, CallMeter meter, MemoryGrowth growth, CancellationToken cancellationToken)
    {
        var memoryReservation = await meter.Admit!(growth, cancellationToken).ConfigureAwait(false);
        try
        {
            return await SendAsync(call, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            // Don't await the release, because Redis might reply long after the call has timed out.
            if (memoryReservation is not null)
                _ = meter.ReleaseAfterRepliesAsync(memoryReservation);
        }
    }

    private async Task<PartReply> SendAsync(StoreCall call, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        call.CancellationToken = cancellationToken;
        var startedAt = runner.Clock.Now;
        call.Deadline = startedAt + operationDeadline;
        var queue = _queues.GetOrAdd(call.Kind, static (kind, dispatcher) => dispatcher.CreateQueue(kind), this);
        queue.Send(call);
        try
        {
            var reply = await call.Reply.ConfigureAwait(false);
            if (reply.Error is { } error)
                throw call.ToException(error);
            return reply;
        }
        finally
        {
            if (metrics.IsCallDurationEnabled && !call.Reply.IsCanceled)
            {
                var succeeded = call.Reply is { IsCompletedSuccessfully: true, Result.Error: null };
                metrics.RecordCall(call.Kind.Script.Operation, succeeded, runner.Clock.Now - startedAt);
            }
        }
    }

    private CallQueue CreateQueue(CallKind kind) => new(kind.Script, _sender, runner, operationDeadline);
}

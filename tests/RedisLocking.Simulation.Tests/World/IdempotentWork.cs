using System.Text;
using RedisLocking.Core.Locks.Idempotency;
using RedisLocking.Simulation.Tests.Invariants;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Simulates an idempotent request. It begins its record, does the work unless a response is stored, and stores its token as the response.</summary>
internal sealed class IdempotentWork(Run run, Process process)
{
    // Multiple records share the lock. With a single record, every request after the first response would be a replay.
    private readonly RecordToBegin _record = new($"request{run.Dice.Between(1, 4)}", "content"u8.ToArray(), TimeSpan.FromDays(1));
    private readonly IAnswerStore _responseStore = ((RedisLockProvider)process.Locks).Answers;

    // The record, if the call that acquired the lock also began it.
    private AnswerRecord? _recordFromAcquisition;

    public async ValueTask<ILockLease?> TryAcquireAsync(IDistributedLock mutex, TimeSpan wait, CancellationToken cancellationToken)
    {
        if (process.IsOlderVersion)
            return await mutex.TryAcquireAsync(wait, cancellationToken);
        var (lease, records) = await ((ILockingResponseStore)_responseStore).TryAcquireAsync(mutex, [_record], wait, cancellationToken);
        _recordFromAcquisition = records?[0];
        return lease;
    }

    public async Task RunAsync(Tenure tenure, Func<Task> work)
    {
        var token = tenure.Lease.FencingToken;
        var record = _recordFromAcquisition ?? await _responseStore.BeginAsync(_record.Name, token, _record.Request, _record.KeepFor);
        var response = record.Answer is { } stored ? Encoding.ASCII.GetString(stored.Span) : null;
        if (response is null && record.Token == token)
        {
            await work();
            var responseBytes = Encoding.ASCII.GetBytes($"{token}");
            var wasStored = await _responseStore.KeepAsync(new(_record.Name, token, _record.Request, responseBytes, _record.KeepFor));
            if (wasStored)
                response = $"{token}";
        }

        run.Checks.Responses.OnRequestCompleted(tenure, _record.Name, response);
    }
}

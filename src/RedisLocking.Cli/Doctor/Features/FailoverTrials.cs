using RedisLocking.Connections;

namespace RedisLocking.Cli.Doctor;

/// <summary>Tests the options that protect locks during a failover or a restart.</summary>
internal sealed class FailoverTrials(Sandbox sandbox)
{
    private const int AttemptCount = 5;

    // The minimum allowed value of RestartHoldOff.
    private static readonly TimeSpan HoldOff = TimeSpan.FromSeconds(1);

    private RedisLockProvider? _providerWithAcks;

    public async Task<Verdict> ReplicaAcksAsync(Node primary, CancellationToken cancellationToken)
    {
        if (primary.ReplicaCount is 0)
            return Verdict.Skipped("There is no replica.");

        _providerWithAcks ??= sandbox.CreateProvider(options => options.ReplicaAcks = 1);
        var lateCount = 0;
        for (var attempt = 0; attempt < AttemptCount; attempt++)
        {
            try
            {
                await using var lease = await _providerWithAcks.Mutex(sandbox.RegisterLockOn(primary)).AcquireAsync(sandbox.Timeout, cancellationToken);
            }
            catch (LockUnavailableException rejection) when (rejection.Message.Contains(FailurePhrases.Unacknowledged, StringComparison.Ordinal))
            {
                lateCount++;
            }
        }

        if (lateCount == 0)
            return FeatureTester.Succeeded;
        if (lateCount == AttemptCount && primary.ReplicaCount is null)
            return Verdict.Unknown("No replica acknowledged an acquisition, but there might be none.", "Use ReplicaAcks only if the server has replicas.");
        return Verdict.Warning(
            $"{lateCount} of {AttemptCount} acquisitions were not acknowledged by a replica in time. With ReplicaAcks, such acquisitions fail.",
            "Use ReplicaAcks only with a replica that is near its primary and keeps up with it.");
    }

    // With RestartHoldOff, a server that might have lost its locks rejects acquisitions for that duration. No provider with this option has used the
    // sandbox's prefix yet, so the server must behave as if it had just lost its locks.
    public async Task RestartHoldOffAsync(CancellationToken cancellationToken)
    {
        var provider = sandbox.CreateProvider(options =>
        {
            options.RestartHoldOff = HoldOff;
            options.Ttl = HoldOff;
        });
        var mutex = provider.Mutex(sandbox.RegisterLock("hold-off"));
        try
        {
            await using var early = await Expect.AcquiredAsync(mutex, cancellationToken);
            throw new InvalidOperationException("The server did not apply the restart hold-off.");
        }
        catch (LockUnavailableException rejection) when (rejection.Message.Contains(FailurePhrases.HoldOff, StringComparison.Ordinal))
        {
            // Wait 10% longer, because the server measures the hold-off with a different clock.
            await Task.Delay(HoldOff * 1.1, sandbox.Clock, cancellationToken);
        }

        await using var lease = await Expect.AcquiredAsync(mutex, cancellationToken);
    }
}

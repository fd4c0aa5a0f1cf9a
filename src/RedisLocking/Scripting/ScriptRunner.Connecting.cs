using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>Contains the members that wait for a connection and determine whether the server has hash slots.</summary>
internal sealed partial class ScriptRunner
{
    private readonly SlotProbe _slotProbe = new(connection.Cluster, keys);

    /// <summary>Waits until the connection is open and it's known whether the server is a Cluster.</summary>
    /// <exception cref="StoreFailure">The deadline passed first.</exception>
    public ValueTask<IConnectionMultiplexer> OpenAsync(TimeSpan deadline)
    {
        if (connection.Cluster.IsKnown)
            return ConnectAsync(deadline);
        return new(ProbeSlotsAsync(deadline));
    }

    private async Task<IConnectionMultiplexer> ProbeSlotsAsync(TimeSpan deadline)
    {
        while (true)
        {
            var change = connection.NextChangeAsync();
            try
            {
                var probedClient = await RunCoreAsync(
                    call: deadline,
                    send: (client, probeDeadline) => WaitForReplyAsync(_slotProbe.ProbeAsync(client), probeDeadline),
                    deadline,
                    script: null,
                    needsClusterDetection: false).ConfigureAwait(false);
                NativeDelete?.Refresh(probedClient);
                return probedClient;
            }
            catch (StoreFailure failure) when (failure.MayHaveRun)
            {
                // The probe is safe to retry, and the caller's script hasn't been sent.
                await PauseAsync(change, deadline).ConfigureAwait(false);
                if (GetRemaining(deadline) <= MinAttemptTime)
                    throw new StoreFailure(failure.Message, mayHaveRun: false, failure.InnerException);
            }
        }
    }

    /// <summary>Waits until the connection is open. Unlike <see cref="OpenAsync"/>, this method doesn't wait for the Cluster detection.</summary>
    private ValueTask<IConnectionMultiplexer> ConnectAsync(TimeSpan deadline)
    {
        var opening = connection.OpenAsync();
        if (!opening.IsCompletedSuccessfully)
            return new(WaitForConnectionAsync(opening, deadline));
        _slotProbe.Refresh(opening.Result);
        NativeDelete?.Refresh(opening.Result);
        return new(opening.Result);
    }

    private async Task<IConnectionMultiplexer> WaitForConnectionAsync(Task<IConnectionMultiplexer> opening, TimeSpan deadline)
    {
        var startedAt = clock.Now;
        while (true)
        {
            var change = connection.NextChangeAsync();
            string reason;
            try
            {
                return await WaitForReplyAsync(opening, deadline).ConfigureAwait(false);
            }
            catch (TimeoutException error)
            {
                throw new StoreFailure(DescribeConnectTimeout(), mayHaveRun: false, error);
            }
            catch (Exception error) when (ServerErrors.IsTransient(error))
            {
                reason = HandleTransientError(error);
                LastTransientError = reason;
            }
            catch (Exception error)
            {
                throw new StoreFailure($"there is no connection to Redis ({error.Message})", mayHaveRun: false, error)
                {
                    IsPermanent = error is ObjectDisposedException,
                };
            }

            await PauseOrThrowIfOutOfTimeAsync(change, deadline, deadline - startedAt, reason).ConfigureAwait(false);
            opening = connection.OpenAsync();
        }
    }

    /// <summary>Returns the most specific known reason why the connection wasn't opened in time.</summary>
    private string DescribeConnectTimeout()
    {
        if (connection.Diagnosis is { } diagnosis)
            return diagnosis;
        if (LastTransientError is { } transientError)
            return transientError;
        return ThreadPoolProbe.StarvationMessage
            ?? "there is no connection to Redis yet (check the address, or increase OperationDeadline if connecting is slow)";
    }
}

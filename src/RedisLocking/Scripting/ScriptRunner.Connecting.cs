using RedisLocking.Availability;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>Contains the members that wait for a connection and determine whether the server has hash slots.</summary>
internal sealed partial class ScriptRunner
{
    private readonly SlotProbe _slotProbe = new(connection.Cluster, keys);

    /// <summary>Waits until the connection is open and it's known whether the server is a Cluster.</summary>
    /// <exception cref="StoreFailure">The deadline passed first.</exception>
    public async ValueTask<IConnectionMultiplexer> OpenAsync(TimeSpan deadline)
    {
        var opened = await TryOpenAsync(deadline).ConfigureAwait(false);
        return opened.GetReply();
    }

    /// <summary>Waits until the connection is open and it's known whether the server is a Cluster. Returns the client or the failure.</summary>
    public ValueTask<CallResult<IConnectionMultiplexer>> TryOpenAsync(TimeSpan deadline, CallPriority priority = CallPriority.Normal)
    {
        if (connection.Cluster.IsKnown && connection.OpenAsync() is { IsCompletedSuccessfully: true, Result: var client })
        {
            RefreshCapabilities(client);
            return new(new CallResult<IConnectionMultiplexer>(client));
        }

        return new(ConnectAndProbeSlotsAsync(deadline, priority));
    }

    private async Task<CallResult<IConnectionMultiplexer>> ConnectAndProbeSlotsAsync(TimeSpan deadline, CallPriority priority)
    {
        while (true)
        {
            var change = connection.NextChangeAsync();
            var call = new RedisCall(script: null, getKeys: null, deadline) { OpensConnection = true, Priority = priority };
            var result = await TryRunAsync(call, deadline, ProbeSlotsAsync).ConfigureAwait(false);
            if (result.Failure is not { MayHaveRun: true } failure)
                return result;

            // The probe is safe to retry, and the caller's script hasn't been sent.
            await PauseAfterBrokenCallAsync(change, deadline).ConfigureAwait(false);
            if (GetRemaining(deadline) <= GatedCall.MinAttemptTime)
                return new(new StoreFailure(failure.Message, mayHaveRun: false, failure.InnerException) { MayBeLocal = failure.MayBeLocal });
        }
    }

    private async Task<IConnectionMultiplexer> ProbeSlotsAsync(IConnectionMultiplexer client, TimeSpan deadline)
    {
        // Wait before the probe, because its result lets all calls proceed.
        await WaitForEvictionPolicyAsync(client, deadline).ConfigureAwait(false);

        // Another call might have completed the detection while this one was waiting.
        if (!connection.Cluster.IsKnown)
            await WaitForReplyAsync(_slotProbe.ProbeAsync(client), deadline).ConfigureAwait(false);
        NativeDelete?.Refresh(client);
        return client;
    }

    /// <summary>Waits until the eviction policy is known, so that it also applies to the first acquisition.</summary>
    private async Task WaitForEvictionPolicyAsync(IConnectionMultiplexer client, TimeSpan deadline)
    {
        if (connection.Eviction?.WaitForFirstResultAsync(client) is not { IsCompleted: false } check)
            return;

        // Leave time for the call, because an unresponsive node of a Cluster must not prevent calls to the other nodes.
        var checkDeadline = deadline - (GetRemaining(deadline) / 2);
        Task waiting = WaitForReplyAsync(Task.WhenAny(check), checkDeadline);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void RefreshCapabilities(IConnectionMultiplexer client)
    {
        _slotProbe.Refresh(client);
        NativeDelete?.Refresh(client);
    }

    /// <summary>Makes an attempt after the connection has opened. A transient error is passed on, so that the call is retried.</summary>
    private async Task<TReply> ConnectAndSendAsync<TState, TReply>(
        Task<IConnectionMultiplexer> opening, TimeSpan deadline, TState state, Func<IConnectionMultiplexer, TState, Task<TReply>> send)
    {
        IConnectionMultiplexer client;
        try
        {
            client = await WaitForReplyAsync(opening, deadline).ConfigureAwait(false);
        }
        catch (TimeoutException error)
        {
            throw CreateConnectTimeoutFailure(error);
        }
        catch (Exception error) when (!ServerErrors.IsTransient(error))
        {
            throw new StoreFailure($"there is no connection to Redis ({error.Message})", mayHaveRun: false, error)
            {
                IsPermanent = error is ObjectDisposedException,
            };
        }

        ThrowIfLate(clock.Now, deadline);
        return await send(client, state).ConfigureAwait(false);
    }

    /// <summary>Creates the failure for a connection that wasn't opened in time, with the most specific reason that is known.</summary>
    private StoreFailure CreateConnectTimeoutFailure(TimeoutException error)
    {
        var knownCause = connection.Diagnosis ?? LastTransientError;
        var reason = knownCause
            ?? ThreadPoolProbe.StarvationMessage
            ?? $"there is no connection to Redis at {connection.Address} yet (check that Redis is running there, or increase OperationDeadline if it is slow)";
        return new StoreFailure(reason, mayHaveRun: false, error) { MayBeLocal = knownCause is null };
    }
}

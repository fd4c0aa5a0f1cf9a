using System.Net;
using System.Net.Http.Json;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Service;

/// <summary>
/// Withdraws a canceled acquire request, which releases any lease that the request has acquired. The lock service retains such a lease in case the client
/// retries with the same idempotency key, so the lock would otherwise remain held for its entire TTL.
/// </summary>
internal sealed class Withdrawal(ServiceClient client, TimeSpan timeout, TimeProvider clock)
{
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMilliseconds(500);

    // The timeout for resending the original request. If the service has just removed the request's idempotency record, the resent request waits for
    // the lock again.
    private static readonly TimeSpan ResendTimeout = TimeSpan.FromSeconds(1);

    public async Task WithdrawAsync(AcquireRequest request)
    {
        using var deadline = new CancellationTokenSource(timeout, clock);
        var backoff = new Backoff(MaxRetryDelay);
        try
        {
            while (!await TryWithdrawAsync(request, deadline.Token).ConfigureAwait(false))
                await Task.Delay(backoff.NextDelay(), clock, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LockUnavailableException or CommandException or OperationCanceledException)
        {
            // If a lease was acquired, it expires.
        }
    }

    /// <summary>Tries to withdraw the request. Returns false if its outcome isn't known yet.</summary>
    private async Task<bool> TryWithdrawAsync(AcquireRequest request, CancellationToken cancellationToken)
    {
        var status = await client.CallAsync(
            request.Lock.Name, request.ToWithdrawal(), timeout, (response, _, _) => Task.FromResult(response.StatusCode),
            cancellationToken).ConfigureAwait(false);
        if (status == HttpStatusCode.Conflict || ServiceClient.IsTransient(status))
            return false;
        if (status == HttpStatusCode.NoContent)
            return true;

        return await TryWithdrawByResendingAsync(request, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Finds and releases the lease by resending the request, because older versions of the service don't support withdrawals.</summary>
    private async Task<bool> TryWithdrawByResendingAsync(AcquireRequest request, CancellationToken cancellationToken)
    {
        // First, send the same idempotency key with a wait of zero, so that the service responds immediately. If the service has a record of the original
        // request with a different body, it reports a mismatch, and the original request must be resent to get its lease.
        var probe = request with { Lock = request.Lock with { MinHold = TimeSpan.Zero }, Wait = TimeSpan.Zero };
        var outcome = await SendAsync(probe, timeout, cancellationToken).ConfigureAwait(false);
        if (outcome.ProblemCode == "idempotency-mismatch")
        {
            try
            {
                outcome = await SendAsync(request, Durations.Min(timeout, ResendTimeout), cancellationToken).ConfigureAwait(false);
            }
            catch (LockUnavailableException failure) when (RetryPolicy.IsTimeout(failure))
            {
                return false;
            }
        }

        if (outcome.Handle is not null)
            await client.TryReleaseAsync(request.Lock.Name, outcome.Handle, timeout).ConfigureAwait(false);
        return outcome.ProblemCode != "request-in-progress";
    }

    private Task<Outcome> SendAsync(AcquireRequest request, TimeSpan requestTimeout, CancellationToken cancellationToken) =>
        client.CallAsync(request.Lock.Name, request.ToMessage(), requestTimeout, ReadAsync, cancellationToken);

    private static async Task<Outcome> ReadAsync(HttpResponseMessage response, ProblemBody? problem, CancellationToken cancellationToken)
    {
        if (problem is not null)
            return new Outcome(Handle: null, problem.Code);

        var body = await response.Content.ReadFromJsonAsync(ServiceJson.Default.GrantedBody, cancellationToken).ConfigureAwait(false);
        return new Outcome(body?.Lease, ProblemCode: null);
    }

    /// <summary>Represents the response to an acquire request: the handle of the lease, or the code of the problem.</summary>
    private sealed record Outcome(string? Handle, string? ProblemCode);
}

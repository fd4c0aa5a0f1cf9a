using System.Net;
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

    /// <summary>Tries to withdraw the request. Returns false if the withdrawal should be sent again.</summary>
    private async Task<bool> TryWithdrawAsync(AcquireRequest request, CancellationToken cancellationToken)
    {
        var status = await client.CallAsync(
            request.Lock.Name, request.ToWithdrawal(), timeout, (response, _, _) => Task.FromResult(response.StatusCode),
            cancellationToken).ConfigureAwait(false);

        // The service returns 409 while the request is in progress, and some proxies return 404 while no service instance is ready.
        var shouldRetry = status is HttpStatusCode.Conflict or HttpStatusCode.NotFound || ServiceClient.IsTransient(status);
        return !shouldRetry;
    }
}

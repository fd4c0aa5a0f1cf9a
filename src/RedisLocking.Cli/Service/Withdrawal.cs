using System.Net.Http.Json;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Service;

/// <summary>
/// Releases what a cancelled request was granted. The service keeps such a lease for a repetition with the same key, so the lock would
/// stay taken for its whole TTL.
/// </summary>
internal sealed class Withdrawal(ServiceClient client, TimeSpan timeout, TimeProvider clock)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    // The original request waits again if its record has just been removed.
    private static readonly TimeSpan LongestRepetition = TimeSpan.FromSeconds(1);

    public async Task WithdrawAsync(Question question)
    {
        using var over = new CancellationTokenSource(timeout, clock);
        try
        {
            while (!await TryAsync(question, over.Token).ConfigureAwait(false))
                await Task.Delay(Pause, clock, over.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LockUnavailableException or FailedException or OperationCanceledException)
        {
            // If there is a lease, it ends by its TTL.
        }
    }

    /// <summary>Tries once to release a lease that the tool will not use. If that fails, the lease ends by its TTL.</summary>
    public async Task ReleaseAsync(LockName name, string handle)
    {
        var release = new HttpRequestMessage(HttpMethod.Delete, ServicePaths.Lease(new LeaseHandle(handle)));
        Task releasing = client.CallAsync(name, release, timeout, (_, _, _) => Task.FromResult(true), CancellationToken.None);
        await releasing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Returns false if the outcome of the request is still open.</summary>
    private async Task<bool> TryAsync(Question question, CancellationToken cancellationToken)
    {
        // The same key without a wait: the service refuses it if it has a record of the original, and otherwise answers at once.
        var look = question with { Lock = question.Lock with { MinHold = TimeSpan.Zero }, Wait = TimeSpan.Zero };
        var (handle, code) = await SendAsync(look, timeout, cancellationToken).ConfigureAwait(false);
        try
        {
            if (code == "idempotency-mismatch")
                (handle, code) = await SendAsync(question, Durations.Min(timeout, LongestRepetition), cancellationToken).ConfigureAwait(false);
        }
        catch (LockUnavailableException failure) when (Repetition.IsTimeout(failure))
        {
            return false;
        }

        if (handle is not null)
            await ReleaseAsync(question.Lock.Name, handle).ConfigureAwait(false);
        return code != "request-in-progress";
    }

    private Task<(string? Handle, string? Code)> SendAsync(Question question, TimeSpan within, CancellationToken cancellationToken) => client.CallAsync(
        question.Lock.Name, question.ToMessage(), within, async (response, problem, cancel) =>
            (problem is null ? (await response.Content.ReadFromJsonAsync(ServiceJson.Default.GrantedBody, cancel).ConfigureAwait(false))?.Lease : null, problem?.Code),
        cancellationToken);
}

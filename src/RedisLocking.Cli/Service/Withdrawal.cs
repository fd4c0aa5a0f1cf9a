using System.Net;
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

    /// <summary>Returns false if the outcome of the request is still open.</summary>
    private async Task<bool> TryAsync(Question question, CancellationToken cancellationToken)
    {
        var status = await client.CallAsync(
            question.Lock.Name, question.ToWithdrawal(), timeout, (response, _, _) => Task.FromResult(response.StatusCode),
            cancellationToken).ConfigureAwait(false);
        if (status == HttpStatusCode.Conflict || ServiceClient.MayPass(status))
            return false;
        return status == HttpStatusCode.NoContent || await TryByRepetitionAsync(question, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Finds the grant by sending the request again, because the released versions of the service have no withdrawals.</summary>
    private async Task<bool> TryByRepetitionAsync(Question question, CancellationToken cancellationToken)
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
            await client.TryReleaseAsync(question.Lock.Name, handle, timeout).ConfigureAwait(false);
        return code != "request-in-progress";
    }

    private Task<(string? Handle, string? Code)> SendAsync(Question question, TimeSpan within, CancellationToken cancellationToken) => client.CallAsync(
        question.Lock.Name, question.ToMessage(), within, async (response, problem, cancel) =>
            (problem is null ? (await response.Content.ReadFromJsonAsync(ServiceJson.Default.GrantedBody, cancel).ConfigureAwait(false))?.Lease : null, problem?.Code),
        cancellationToken);
}

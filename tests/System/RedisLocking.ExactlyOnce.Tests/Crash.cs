using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.ExactlyOnce.Tests.Sites;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests;

public enum Fault
{
    /// <summary>The instance is paused with SIGSTOP until its locks have expired and the other instance has received a request. It then resumes.</summary>
    Stopped,

    Killed,
}

/// <summary>Specifies which request reaches the other instance first.</summary>
public enum Follower
{
    Retry,

    /// <summary>A request for the same email address with another <c>Idempotency-Key</c>.</summary>
    Competitor,
}

/// <summary>
/// Represents one case of the crash matrix: an instance fails during a registration, and the other instance receives either a retry or a competing
/// request. Both requests are then sent to check the result. If the failed instance was only paused, it receives that final retry.
/// </summary>
internal sealed record Crash(StopPoint Point, Fault Fault, Follower Follower)
{
    public async Task CheckAsync(Site site, string route)
    {
        var outcome = await RunAsync(site, route);

        var user = outcome.Users.ShouldHaveSingleItem("Exactly one user must be stored.");
        var isStoredByVictim = user.StoredByProcess != site.Survivor.Process.Id;

        // The victim's user survives only if it was already committed. The exception is a paused transaction that blocks the other instance,
        // because it can still commit after the victim resumes.
        var canCommitAfterResuming = Fault == Fault.Stopped && site.IsBlockedByStop(Point);
        if (!canCommitAfterResuming)
            isStoredByVictim.ShouldBe(Point == StopPoint.AfterCommit);

        var created = RegistrationResponse.Created(user);
        var hasFirstClientWon = isStoredByVictim || Follower == Follower.Retry;
        outcome.Retry.ShouldBe(hasFirstClientWon ? created : RegistrationResponse.Taken);
        outcome.Competitor.ShouldBe(hasFirstClientWon ? RegistrationResponse.Taken : created);
        outcome.Next.ShouldBe(Follower == Follower.Retry ? outcome.Retry : outcome.Competitor);

        // If the resumed instance sends a final response, it must be the same as the response to the retry.
        if (outcome.Late is { IsRetryable: false } late)
            late.ShouldBe(outcome.Retry);
    }

    public async Task<Outcome> RunAsync(Site site, string route)
    {
        var victim = await site.GetVictimAsync();
        var survivor = site.Survivor;
        var (first, victimResponse) = await victim.StopAtAsync(route, Point);
        var competitor = first.CreateCompetitor();
        if (Fault == Fault.Killed)
        {
            await victim.Process.KillAsync();
            await victimResponse.ShouldThrowAsync<HttpRequestException>();
        }

        await site.WaitUntilLocksAreFreeAsync();
        var next = survivor.RegisterAsync(Follower == Follower.Retry ? first : competitor);
        if (Fault == Fault.Stopped)
        {
            // If the paused transaction blocks the next request, that request can't complete until the victim resumes.
            if (site.IsBlockedByStop(Point))
                await Eventually.BecomesTrueAsync(site.HasLocksAsync, "the next request has a lock");
            else
                await next;
            victim.Process.Resume();
        }

        var nextResponse = await next;
        RegistrationResponse? lateResponse = null;
        if (Fault == Fault.Stopped)
            lateResponse = await victimResponse;

        // An instance that has resumed must work again, so it receives the final retry.
        var retryTarget = Fault == Fault.Stopped ? victim : survivor;
        var retryResponse = await retryTarget.RegisterAsync(first);
        var competitorResponse = await survivor.RegisterAsync(competitor);
        var users = await survivor.FindUsersAsync(first);
        return new Outcome(nextResponse, lateResponse, retryResponse, competitorResponse, users);
    }

    /// <summary>Represents the results of one case.</summary>
    /// <param name="Next">The response to the first request that reached the other instance.</param>
    /// <param name="Late">The response of the paused instance after it resumed.</param>
    /// <param name="Retry">The response to a final retry.</param>
    /// <param name="Competitor">The response to the final competing request.</param>
    /// <param name="Users">The users with the email address.</param>
    public sealed record Outcome(
        RegistrationResponse Next, RegistrationResponse? Late, RegistrationResponse Retry, RegistrationResponse Competitor, User[] Users);
}

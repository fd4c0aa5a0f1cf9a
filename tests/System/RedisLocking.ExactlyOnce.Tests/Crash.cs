using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.ExactlyOnce.Tests.Sites;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests;

public enum Fault
{
    /// <summary>SIGSTOP until the locks have expired and the other server has answered. Then the server goes on.</summary>
    Stopped,

    Killed,
}

/// <summary>Which request reaches the other server first.</summary>
public enum Follower
{
    Retry,

    /// <summary>The same address with another <c>Idempotency-Key</c>.</summary>
    Rival,
}

/// <summary>One case of the matrix: a server fails during a registration, and the other server gets its retry and a rival.</summary>
internal sealed record Crash(StopPoint Point, Fault Fault, Follower Follower)
{
    public async Task CheckAsync(Site site, string route)
    {
        var outcome = await RunAsync(site, route);

        var user = outcome.Users.ShouldHaveSingleItem("There is exactly one user.");
        var isOfVictim = user.StoredByProcess != site.Survivor.Process.Id;
        if (Fault == Fault.Killed || !site.IsBlockedByStop(Point))
            isOfVictim.ShouldBe(Point == StopPoint.AfterCommit);

        var created = Answer.Created(user);
        (outcome.Retry, outcome.Rival).ShouldBe(isOfVictim || Follower == Follower.Retry ? (created, Answer.Taken) : (Answer.Taken, created));
        outcome.Next.ShouldBe(Follower == Follower.Retry ? outcome.Retry : outcome.Rival);
        if (outcome.Late is { AsksForRetry: false } late)
            late.ShouldBe(outcome.Retry);
    }

    public async Task<Outcome> RunAsync(Site site, string route)
    {
        var (victim, survivor) = (await site.GetVictimAsync(), site.Survivor);
        var (first, late) = await victim.StopAtAsync(route, Point);
        var rival = first.Rival();
        if (Fault == Fault.Killed)
        {
            await victim.Process.KillAsync();
            await late.ShouldThrowAsync<HttpRequestException>();
        }

        await site.LocksEndedAsync();
        var next = survivor.RegisterAsync(Follower == Follower.Retry ? first : rival);
        if (Fault == Fault.Stopped)
        {
            await (site.IsBlockedByStop(Point) ? Eventually.BecomesTrueAsync(site.HasLocksAsync, "the next request has a lock") : next);
            victim.Process.Resume();
        }

        var (nextAnswer, lateAnswer) = (await next, Fault == Fault.Stopped ? await late : null);

        // A server that has gone on must work again, and know the answer.
        var retryAnswer = await (Fault == Fault.Stopped ? victim : survivor).RegisterAsync(first);
        return new Outcome(nextAnswer, lateAnswer, retryAnswer, await survivor.RegisterAsync(rival), await survivor.FindUsersAsync(first));
    }

    /// <param name="Next">The answer to the first request that reached the other server.</param>
    /// <param name="Late">The answer of the stopped server, after it went on.</param>
    /// <param name="Retry">The answer to a retry at the end.</param>
    /// <param name="Rival">The answer to the rival at the end.</param>
    /// <param name="Users">The users with the address.</param>
    public sealed record Outcome(Answer Next, Answer? Late, Answer Retry, Answer Rival, User[] Users);
}

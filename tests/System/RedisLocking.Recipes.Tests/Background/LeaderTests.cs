namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Tests the fenced service and the health endpoints of docs/jobs/leader-election.md.</summary>
public sealed class LeaderTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Fact]
    public async Task Fenced_leader_cannot_save_after_it_was_replaced()
    {
        var save = await ReplaceLeaderAsync(isFenced: true);

        await save.ResumeAsync().ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Leader_that_opts_out_of_the_fence_overwrites_the_update_of_its_successor()
    {
        var save = await ReplaceLeaderAsync(isFenced: false);

        await save.ResumeAsync();

        (await GetBalanceAsync()).ShouldBe(10);
    }

    [Fact]
    public async Task Leader_loop_starts_again_after_an_exception()
    {
        Writes.FailNext();
        await StartCandidateAsync();

        await WaitForBalanceAsync(10);

        Warnings.Count("The database is unavailable").ShouldBe(1);
    }

    [Fact]
    public async Task Follower_is_healthy_and_takes_over_the_work_and_the_traffic_in_a_deployment()
    {
        var leader = await StartCandidateAsync();
        await WaitForBalanceAsync(10);
        var follower = await StartCandidateAsync();
        (await ProbeAsync(leader)).ShouldBe((Health: 200, Leader: 200));
        (await ProbeAsync(follower)).ShouldBe((Health: 200, Leader: 503));

        await leader.StopAsync();

        await WaitForBalanceAsync(await GetBalanceAsync() + 10);
        (await ProbeAsync(follower)).ShouldBe((Health: 200, Leader: 200));
    }

    private static async Task<(int Health, int Leader)> ProbeAsync(WebApplication app)
    {
        using var http = app.CreateClient();
        using var health = await http.GetAsync("/health");
        using var leader = await http.GetAsync("/leader");
        return ((int)health.StatusCode, (int)leader.StatusCode);
    }

    private static void MapHealthChecks(WebApplication app)
    {
        #region election-health
        app.MapHealthChecks("/health", new() { Predicate = check => !check.Tags.Contains("leader") });
        app.MapHealthChecks("/leader", new() { Predicate = check => check.Tags.Contains("leader") });
        #endregion
    }

    private static Task ProcessPendingAsync(ShopDb db, CancellationToken ct) => db.CreditAsync(1, ct);

    private Task<WebApplication> StartCandidateAsync(bool isFenced = true) => StartAsync(MapHealthChecks, builder => builder.Services
        .AddLeaderElectedService<Outbox>("outbox", options => options.IsFenced = isFenced)
        .AddHealthChecks()
        .AddLeadership("outbox"));

    private async Task<PausedWrite> ReplaceLeaderAsync(bool isFenced)
    {
        var save = Writes.PauseNext();
        await StartCandidateAsync(isFenced);
        await save.WaitUntilReachedAsync();
        await StartCandidateAsync(isFenced);
        await RevokeAsync("outbox");
        await WaitForBalanceAsync(10);
        return save;
    }

    #region election-fence
    public sealed class Outbox(IServiceScopeFactory scopes) : ILeaderElectedService
    {
        public async Task ExecuteAsync(ILeadership leadership, CancellationToken cancellationToken)
        {
            while (!cancellationToken.IsCancellationRequested)
            {
                await using (var scope = scopes.CreateAsyncScope())   // A new context has no outdated entities.
                    await ProcessPendingAsync(scope.ServiceProvider.GetRequiredService<ShopDb>(), cancellationToken);
                await Task.Delay(TimeSpan.FromSeconds(5), cancellationToken);
            }
        }
    }
    #endregion
}

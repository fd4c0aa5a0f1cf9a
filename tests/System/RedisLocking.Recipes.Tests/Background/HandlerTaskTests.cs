using Microsoft.Extensions.Logging;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Tests the background work that a locked handler starts in docs/web/endpoints.md.</summary>
public sealed class HandlerTaskTests(RedisServerFixture redis) : RecipeTest(redis)
{
    private const string Path = "/imports/1";

    [Fact]
    public async Task Background_task_waits_for_its_request_and_then_excludes_other_requests()
    {
        var (other, first, save) = await PauseRequestAsync(app => app.PostAsync(Path), Map);

        await first.ShouldReturnAsync(202);
        await other.PostAsync(Path).ShouldReturnAsync(409);
        await save.ResumeAsync();

        (await GetBalanceAsync()).ShouldBe(10);
        Warnings.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Background_task_that_lost_its_lease_saves_nothing_and_logs_the_failure()
    {
        var (other, _, save) = await PauseRequestAsync(app => app.PostAsync(Path), Map);
        await RevokeAsync("import:1");
        await other.PostAsync(Path).ShouldReturnAsync(202);
        await WaitForBalanceAsync(10);

        await save.ResumeAsync().ShouldThrowAsync<LockLostException>();

        await Eventually.BecomesTrueAsync(() => Warnings.Count("Import 1 failed") == 1, "the failure is logged");
    }

    [Fact]
    public async Task Task_that_inherits_the_flow_of_its_request_fails_with_the_remedy()
    {
        var app = await StartAsync(app => app.MapPost(Path, [Locked("import:1")] async (ILockProvider locks) =>
        {
            var task = Task.Run(() => locks.Mutex("import:1").RunAsync(TestTimeouts.EventTimeout, (_, _) => Task.CompletedTask));
            return (await task.ShouldThrowAsync<LockHeldByFlowException>()).Message;
        }));

        (await app.PostAsync(Path)).Body.ShouldContain("ExecutionContext.SuppressFlow()");
    }

    private static void Map(WebApplication app)
    {
        // The request holds its lock for a moment after the handler returns, so that the task has to wait.
        app.UseLocking();
        app.Use(async (context, next) =>
        {
            await next(context);
            await Task.Delay(200);
        });

#pragma warning disable CA1848 // The documentation uses the ordinary logging methods.
        #region endpoint-background-work
        app.MapPost("/imports/{id}", [Locked("import:{id}")] (int id, ILockProvider locks) =>
        {
            using (ExecutionContext.SuppressFlow())
                _ = Task.Run(() => ImportInBackgroundAsync(id, locks));
            return Results.Accepted();
        });

        async Task ImportInBackgroundAsync(int id, ILockProvider locks)
        {
            try
            {
                await using var scope = app.Services.CreateAsyncScope();   // The request's scope is disposed with the request.
                var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
                await locks.Mutex(LockName.Format($"import:{id}")).RunAsync(
                    Timeout.InfiniteTimeSpan, (lease, ct) => lease.RunWithFenceAsync(() => ImportAsync(id, db, ct)), app.Lifetime.ApplicationStopping);
            }
            catch (Exception exception)
            {
                app.Logger.LogError(exception, "Import {Id} failed", id);   // No other code observes the task.
            }
        }
        #endregion
#pragma warning restore CA1848
    }

    private static Task ImportAsync(int id, ShopDb db, CancellationToken ct) => db.CreditAsync(id, ct);
}

using Microsoft.AspNetCore.Mvc;

namespace RedisLocking.Recipes.Tests.Leases;

/// <summary>Tests the save under a detached lease in docs/locks/long-held-locks.md.</summary>
public sealed class DetachedSaveTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Fact]
    public async Task Handle_remains_valid_after_failed_and_successful_saves_but_only_for_its_document()
    {
        var app = await StartAsync(Map);
        var handle = await OpenAsync();

        Writes.FailNext();
        await SaveAsync(app, handle).ShouldReturnAsync(500);
        await SaveAsync(app, handle).ShouldReturnAsync(204);
        await SaveAsync(app, handle, id: 2).ShouldReturnAsync(400);
        await SaveAsync(app, handle).ShouldReturnAsync(204);

        (await GetBalanceAsync()).ShouldBe(20);
    }

    [Fact]
    public async Task Save_in_progress_is_rejected_after_the_next_editor_has_loaded_the_document()
    {
        var (other, first, save) = await PauseRequestAsync(async app => await SaveAsync(app, await OpenAsync()), Map);
        await RevokeAsync("document:1");
        await using var lease = await Locks.Mutex("document:1").AcquireAsync(TestTimeouts.EventTimeout);
        await lease.RunWithFenceAsync(() => GetBalanceAsync());
        var handle = await lease.DetachAsync();

        await save.ResumeAsync().ShouldThrowAsync<LockLostException>();

        await first.ShouldReturnAsync(503);
        await SaveAsync(other, handle).ShouldReturnAsync(204);
    }

    private static Task<Response> SaveAsync(WebApplication app, LeaseHandle handle, int id = 1) => app.PostAsync($"/save/{id}", JsonContent.Create(handle));

    private static void Map(WebApplication app) => app.MapPost("/save/{id}", async (int id, [FromBody] LeaseHandle handle, ILockProvider locks, ShopDb db) =>
    {
        #region guide-handle-right
        var detached = locks.Attach(handle);
        if (detached.Name != LockName.Format($"document:{id}"))
            return Results.BadRequest();   // The handle belongs to another document.

        await using var lease = await detached.HoldAsync();
        try
        {
            await lease.RunWithFenceAsync(() => LoadAndSaveAsync(id, db));
            return Results.NoContent();
        }
        finally
        {
            await lease.DetachAsync();
        }
        #endregion
    });

    private static Task LoadAndSaveAsync(int id, ShopDb db) => db.CreditAsync(id);

    private async Task<LeaseHandle> OpenAsync() => (await Locks.Mutex("document:1").TryAcquireDetachedAsync(TimeSpan.Zero)).ShouldNotBeNull();
}

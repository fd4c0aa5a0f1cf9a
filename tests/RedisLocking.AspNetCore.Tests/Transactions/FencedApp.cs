using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Transactions;

/// <summary>Starts applications whose transactions and stored responses are in a <see cref="RecordedDatabase"/>.</summary>
internal static class FencedApp
{
    /// <summary>
    /// Starts the application on Kestrel, which returns 500 for an exception. If <paramref name="withMiddleware"/> is true, it also calls
    /// <c>UseIdempotency</c> and <c>UseLocking</c>.
    /// </summary>
    public static Task<TestApp> StartAsync(Action<WebApplication> map, Action<IServiceCollection>? services = null, bool withMiddleware = false) =>
        TestApp.StartBareAsync(
            app =>
            {
                if (withMiddleware)
                    app.UseIdempotency().UseLocking();
                map(app);
            },
            collection =>
            {
                collection.AddSingleton(provider => new RecordedDatabase(((FakeLockProvider)provider.GetRequiredService<ILockProvider>()).ResponseStore));
                collection.AddSingleton<IFencedWork>(new RecordedFenceAttribute());
                collection.AddSingleton<IAnswerStore>(provider => provider.GetRequiredService<RecordedDatabase>());
                collection.AddRedisLocksWithTestProvider();
                services?.Invoke(collection);
            },
            onKestrel: true);

    public static RecordedDatabase GetDatabase(this TestApp app) => app.Services.GetRequiredService<RecordedDatabase>();

    /// <summary>A handler that writes and returns 201.</summary>
    public static async Task<IResult> CreateAsync(RecordedDatabase database)
    {
        await database.StepAsync("write");
        return Results.Created("/users/1", new { Id = 1 });
    }
}

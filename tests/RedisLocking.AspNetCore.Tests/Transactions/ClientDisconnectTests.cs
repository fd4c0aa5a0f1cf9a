using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Transactions;

/// <summary>Verifies that a fenced handler that has succeeded is committed, even if its client has disconnected.</summary>
[Tier.Unit]
public sealed class ClientDisconnectTests
{
    [Theory]
    [InlineData("nothing", "commit")]
    [InlineData("redirect", "commit")]
    [InlineData("text", "commit")]
    [InlineData("json", "commit")]
    [InlineData("large json", "commit")]
    [InlineData("error", "rollback")]
    [InlineData("cancellation", "rollback")]
    [InlineData("work in the response", "rollback")]
    [InlineData("abort", "rollback")]
    public async Task Handler_result_after_a_client_disconnect_determines_the_commit(string handlerResult, string outcome)
    {
        using var client = new CancellationTokenSource();
        await using var app = await FencedApp.StartAsync(app => app.MapPost("/", [Locked("a"), Fenced] async (HttpContext context, CancellationToken aborted) =>
        {
            await DisconnectAsync(client, aborted);
            if (handlerResult is "abort")
                context.Abort();
            return handlerResult switch
            {
                "redirect" => Results.Redirect("/"),
                "text" => Results.Text("Welcome"),
                "json" => Results.Created("/users/1", new { Id = 1 }),
                "large json" => Results.Ok(Enumerable.Range(0, 100_000).ToArray()),
                "error" => Results.BadRequest(),
                "cancellation" => throw new OperationCanceledException(aborted),
                "work in the response" => Results.Ok(WorkAsync(CancellationToken.None)),
                _ => Results.Empty,
            };
        }));

        (await SendAndGetStepsAsync(app, client)).ShouldBe($"begin, guard a, {outcome}");
    }

    [Theory]
    [InlineData(true, "commit")]
    [InlineData(false, "rollback")]
    public async Task Fenced_message_commits_if_only_a_client_disconnect_has_canceled_it(bool disconnects, string outcome)
    {
        using var client = new CancellationTokenSource();
        await using var app = await FencedApp.StartAsync(
            app => app.MapPost("/", async (HttpContext context, IMessageLocks messages) =>
            {
                using var sender = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
                await messages.RunAsync(new Register(), context.RequestServices, token => DisconnectAsync(disconnects ? client : sender, token), sender.Token);
            }),
            services => services.Add(new ServiceCollection().AddInMemoryLocking().Single(service => service.ServiceType == typeof(IMessageLocks))));

        (await SendAndGetStepsAsync(app, client)).ShouldBe($"begin, guard a, {outcome}");
    }

    private static async Task DisconnectAsync(CancellationTokenSource client, CancellationToken aborted)
    {
        await client.CancelAsync();
        await aborted.WaitForCancellationAsync();
    }

    private static async IAsyncEnumerable<int> WorkAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return 1;
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }

    private static async Task<string> SendAndGetStepsAsync(TestApp app, CancellationTokenSource client)
    {
        await ((Task)app.Http.PostAsync("", content: null, client.Token))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await app.Locks.ReleaseStarted.WithTestTimeout();
        return app.GetDatabase().Steps;
    }

    [Locked("a"), Fenced]
    private sealed record Register;
}

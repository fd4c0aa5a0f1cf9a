using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Snippets;

/// <summary>Tests the webhook endpoint that docs/web/idempotency.md shows.</summary>
[Tier.Unit]
public sealed class WebhookTests
{
    private const string Secret = "shared secret";
    private const string SignatureHeader = "Webhook-Signature";

    private readonly WebhookInbox _inbox = new();

    [Fact]
    public async Task Signed_webhook_is_processed_after_a_delivery_with_a_bad_signature()
    {
        await using var app = await StartAsync();

        (await DeliverAsync(app, "a", secret: "wrong")).ShouldBe(400);
        _inbox.Processed.ShouldBeEmpty();

        (await DeliverAsync(app, "a")).ShouldBe(200);
        _inbox.Processed.ShouldBe(["a"]);
    }

    [Fact]
    public async Task Webhook_with_a_bad_signature_does_not_receive_the_response_to_a_signed_delivery()
    {
        await using var app = await StartAsync();
        (await DeliverAsync(app, "a")).ShouldBe(200);

        (await DeliverAsync(app, "a", secret: "wrong")).ShouldBe(400);
    }

    [Fact]
    public async Task Webhook_redelivery_with_a_changed_counter_succeeds_without_being_processed_again()
    {
        await using var app = await StartAsync();

        (await DeliverAsync(app, "a", attempt: 1)).ShouldBe(200);
        (await DeliverAsync(app, "a", attempt: 2)).ShouldBe(200);

        _inbox.Processed.ShouldBe(["a"]);
    }

    [Fact]
    public async Task Concurrent_webhook_deliveries_return_409_only_for_the_event_that_is_being_processed()
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _inbox.BeforeCommit = () => started.TrySetResult() ? gate.Task : Task.CompletedTask; // Pauses only the first delivery.
        await using var app = await StartAsync();
        var first = DeliverAsync(app, "a");
        await started.Task.WithTestTimeout();

        var statuses = await Task.WhenAll(DeliverAsync(app, "a"), DeliverAsync(app, "a", attempt: 2), DeliverAsync(app, "b"));
        gate.SetResult();

        statuses.ShouldBe([409, 409, 200]);
        (await first).ShouldBe(200);
        (await DeliverAsync(app, "a", attempt: 3)).ShouldBe(200);
        _inbox.Processed.ShouldBe(["b", "a"]);
    }

    [Fact]
    public async Task Webhook_redelivery_is_processed_after_the_handler_has_failed()
    {
        await using var app = await StartAsync();
        _inbox.BeforeCommit = () => throw new IOException("The database is unavailable.");
        (await DeliverAsync(app, "a")).ShouldBe(500);

        _inbox.BeforeCommit = () => Task.CompletedTask;
        (await DeliverAsync(app, "a", attempt: 2)).ShouldBe(200);

        _inbox.Processed.ShouldBe(["a"]);
    }

    private static void MapWebhook(WebApplication app)
    {
        #region idempotency-webhook
        app.MapPost("/webhook", async (HttpRequest request, ILockProvider locks, WebhookInbox inbox) =>
        {
            var webhook = await VerifyAndParseAsync(request);   // Null if the signature is invalid.
            if (webhook is null)
                return Results.BadRequest();

            await using var lease = await locks.Mutex(LockName.Format($"webhook:{webhook.Id}")).AcquireAsync(TimeSpan.Zero);
            if (!await inbox.ContainsAsync(webhook.Id))
                await inbox.ProcessAsync(webhook);   // Saves the changes and the ID in one transaction.
            return Results.Ok();
        });
        #endregion
    }

    private static async Task<Webhook?> VerifyAndParseAsync(HttpRequest request)
    {
        using var reader = new StreamReader(request.Body);
        var body = await reader.ReadToEndAsync();
        var signature = Convert.FromHexString(request.Headers[SignatureHeader].ToString());
        return CryptographicOperations.FixedTimeEquals(signature, Sign(body, Secret)) ? JsonSerializer.Deserialize<Webhook>(body) : null;
    }

    private static byte[] Sign(string body, string secret) => HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes(body));

    private static async Task<int> DeliverAsync(TestApp app, string id, int attempt = 1, string secret = Secret)
    {
        var body = JsonSerializer.Serialize(new Webhook(id, attempt));
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        content.Headers.Add(SignatureHeader, Convert.ToHexString(Sign(body, secret)));
        return await app.Http.PostAsync("/webhook", content).GetStatusAsync();
    }

    private Task<TestApp> StartAsync() =>
        TestApp.StartBareAsync(MapWebhook, services => services.AddSingleton(_inbox).AddRedisLocks().AddInMemoryLocking(), onKestrel: true);

    private sealed record Webhook(string Id, int Attempt);

    /// <summary>Simulates a table of processed events. It has no unique index, so only the endpoint prevents duplicates.</summary>
    private sealed class WebhookInbox
    {
        public ConcurrentQueue<string> Processed { get; } = new();

        public Func<Task> BeforeCommit { get; set; } = () => Task.CompletedTask;

        public Task<bool> ContainsAsync(string id) => Task.FromResult(Processed.Contains(id));

        public async Task ProcessAsync(Webhook webhook)
        {
            await BeforeCommit();
            Processed.Enqueue(webhook.Id);
        }
    }
}

using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace RedisLocking.Recipes.Tests.Web;

/// <summary>Tests the webhook endpoint that docs/web/webhooks.md shows.</summary>
public sealed class WebhookTests(RedisServerFixture redis) : RecipeTest(redis)
{
    private const string Secret = "shared secret";
    private const string SignatureHeader = "Webhook-Signature";

    [Fact]
    public async Task Webhook_with_a_bad_signature_neither_blocks_nor_replays_a_signed_delivery()
    {
        var app = await StartAsync(MapWebhook);

        await DeliverAsync(app, new("a"), secret: "wrong").ShouldReturnAsync(400);
        (await GetBalanceAsync()).ShouldBe(0);
        await DeliverAsync(app, new("a")).ShouldReturnAsync(200);
        await DeliverAsync(app, new("a"), secret: "wrong").ShouldReturnAsync(400);

        (await GetBalanceAsync()).ShouldBe(10);
    }

    [Fact]
    public async Task Webhook_redeliveries_are_processed_once_after_a_failure_and_a_deployment()
    {
        var app = await StartAsync(MapWebhook);
        Writes.FailNext();
        await DeliverAsync(app, new("a")).ShouldReturnAsync(500);
        await DeliverAsync(app, new("a", Attempt: 2)).ShouldReturnAsync(200);
        (await GetBalanceAsync()).ShouldBe(10);

        await app.StopAsync();
        var deployed = await StartAsync(MapWebhook);
        await DeliverAsync(deployed, new("a", Attempt: 3)).ShouldReturnAsync(200);

        (await GetBalanceAsync()).ShouldBe(10);
    }

    [Theory]
    [InlineData("a", 10)]
    [InlineData("b", 20)]
    public async Task Concurrent_webhooks_for_one_account_apply_each_event_once(string secondEvent, int balance)
    {
        var (other, first, save) = await PauseDeliveryAsync(MapWebhook);
        await DeliverAsync(other, new("unrelated", AccountId: 2)).ShouldReturnAsync(200);

        var second = DeliverAsync(other, new(secondEvent));
        await WaitForWaiterAsync("account:1");
        await save.ResumeAsync();

        await first.ShouldReturnAsync(200);
        await second.ShouldReturnAsync(200);
        (await GetBalanceAsync()).ShouldBe(balance);
        Warnings.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Webhook_that_lost_its_lease_is_rejected_and_its_redelivery_is_applied()
    {
        var (other, first, save) = await PauseDeliveryAsync(MapWebhook);
        await RevokeAsync("account:1");
        await DeliverAsync(other, new("b")).ShouldReturnAsync(200);

        await save.ResumeAsync().ShouldThrowAsync<LockLostException>();

        await first.ShouldReturnAsync(503);
        await DeliverAsync(other, new("a", Attempt: 2)).ShouldReturnAsync(200);
        (await GetBalanceAsync()).ShouldBe(20);
    }

    [Fact]
    public async Task Concurrent_webhooks_lose_an_update_without_the_library()
    {
        UsesLibrary = false;
        var (other, first, save) = await PauseDeliveryAsync(app => app.MapPost("/webhook", ApplyAsync));

        await DeliverAsync(other, new("b")).ShouldReturnAsync(200);
        await save.ResumeAsync();

        await first.ShouldReturnAsync(200);
        (await GetBalanceAsync()).ShouldBe(10);
    }

    private static void MapWebhook(WebApplication app)
    {
        #region idempotency-webhook
        app.MapPost("/webhook", async (HttpRequest request, ShopDb db) =>
        {
            var webhook = await VerifyAndParseAsync(request);   // Null if the signature is invalid.
            if (webhook is null)
                return Results.BadRequest();

            await db.RunLockedAsync(LockName.Format($"account:{webhook.AccountId}"), TimeSpan.FromSeconds(5), _ => ApplyAsync(webhook, db));
            return Results.Ok();
        });
        #endregion
    }

#pragma warning disable IDE0040 // Readers paste this method into Program.cs as a local function, which can't have an access modifier.
    #region idempotency-webhook-apply
    static async Task ApplyAsync(Webhook webhook, ShopDb db)
    {
        if (await db.ProcessedEvents.AnyAsync(processed => processed.EventId == webhook.Id))
            return;

        var account = await db.Accounts.SingleAsync(account => account.Id == webhook.AccountId);
        account.Balance += webhook.Amount;
        db.ProcessedEvents.Add(new ProcessedEvent(webhook.Id));
        await db.SaveChangesAsync();   // Commits the change together with the event's ID.
    }
    #endregion
#pragma warning restore IDE0040

    private static async Task<Webhook?> VerifyAndParseAsync(HttpRequest request)
    {
        using var reader = new StreamReader(request.Body);
        var body = await reader.ReadToEndAsync();
        var signature = Convert.FromHexString(request.Headers[SignatureHeader].ToString());
        return CryptographicOperations.FixedTimeEquals(signature, Sign(body, Secret)) ? JsonSerializer.Deserialize<Webhook>(body) : null;
    }

    private static byte[] Sign(string body, string secret) => HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes(body));

    private static Task<Response> DeliverAsync(WebApplication app, Webhook webhook, string secret = Secret)
    {
        var body = JsonSerializer.Serialize(webhook);
        var signature = Convert.ToHexString(Sign(body, secret));
        return app.PostAsync("/webhook", new StringContent(body, Encoding.UTF8, "application/json"), (SignatureHeader, signature));
    }

    private Task<PausedRequest> PauseDeliveryAsync(Action<WebApplication> map) => PauseRequestAsync(app => DeliverAsync(app, new("a")), map);

    private sealed record Webhook(string Id, int AccountId = 1, int Amount = 10, int Attempt = 1);
}

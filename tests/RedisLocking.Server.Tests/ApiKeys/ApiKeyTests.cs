using System.Net;
using Microsoft.Extensions.Options;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.ApiKeys;

/// <summary>Tests authentication and authorization with API keys.</summary>
[Tier.Unit]
public sealed class ApiKeyTests
{
    private static readonly NewApiKey LockKey = NewApiKey.Create();
    private static readonly NewApiKey ReadKey = NewApiKey.Create();
    private static readonly NewApiKey AdminKey = NewApiKey.Create();
    private static readonly NewApiKey OrdersKey = NewApiKey.Create();

    [Fact]
    public async Task Requests_without_a_valid_key_get_401_except_for_health_probes()
    {
        await using var service = await StartAsync();
        using var unknownKeyClient = service.Http.WithApiKey(NewApiKey.Create().Key);

        foreach (var client in new[] { service.Http, unknownKeyClient })
        {
            foreach (var response in new[]
            {
                await client.PostAsync("/v1/locks/a"),
                await client.GetAsync("/v1/locks"),
                await client.DeleteAsync("/v1/locks/a"),
                await client.GetAsync("/v1/events"),
                await client.GetAsync("/v1/service"),
                await client.PutAsync("/v1/leases/a"),
            })
            {
                response.Status.ShouldBe(HttpStatusCode.Unauthorized);
                response.Problem.ShouldBe("unauthorized");
                response.Headers["WWW-Authenticate"].ShouldStartWith("Bearer");
            }
        }

        (await service.Http.GetAsync("/v1/locks"))["detail"].ShouldBe("Send an API key: Authorization: Bearer KEY.");
        (await unknownKeyClient.GetAsync("/v1/locks"))["detail"].ShouldContain("The API key is unknown");
        (await service.Http.GetAsync("/healthz")).Status.ShouldBe(HttpStatusCode.OK);
        (await service.Http.GetAsync("/readyz")).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Key_allows_only_the_lock_operations_in_its_scopes()
    {
        await using var service = await StartAsync();
        using var locker = service.Http.WithApiKey(LockKey.Key);
        using var reader = service.Http.WithApiKey(ReadKey.Key);
        using var admin = service.Http.WithApiKey(AdminKey.Key);

        var acquired = await locker.PostAsync("/v1/locks/a");
        acquired.Status.ShouldBe(HttpStatusCode.Created);
        (await locker.GetAsync("/v1/locks")).Status.ShouldBe(HttpStatusCode.Forbidden);
        (await locker.DeleteAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.Forbidden);

        var rejected = await reader.PostAsync("/v1/locks/b");
        rejected.Status.ShouldBe(HttpStatusCode.Forbidden);
        rejected.Problem.ShouldBe("forbidden");
        rejected["detail"].ShouldBe("This operation requires an API key with the scope lock. The key 'reader' has read.");
        (await reader.DeleteAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.Forbidden);
        (await reader.GetAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.OK);

        (await admin.GetAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.OK);
        var forced = await admin.DeleteAsync("/v1/locks/a");
        forced.Status.ShouldBe(HttpStatusCode.OK);
        forced.Token.ShouldBeGreaterThan(acquired.Token);
        (await locker.PutAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.Gone);
        (await admin.PostAsync("/v1/locks/a")).Token.ShouldBeGreaterThan(forced.Token);
    }

    [Fact]
    public async Task Prefixed_key_cannot_access_locks_outside_its_prefix()
    {
        await using var service = await StartAsync();
        using var orders = service.Http.WithApiKey(OrdersKey.Key);
        using var admin = service.Http.WithApiKey(AdminKey.Key);
        var invoiceLock = await admin.PostAsync("/v1/locks/invoice:1");
        await admin.PostAsync("/v1/locks/order:1");

        (await orders.PostAsync("/v1/locks/order:2")).Status.ShouldBe(HttpStatusCode.Created);
        foreach (var response in new[]
                 {
                     await orders.PostAsync("/v1/locks/invoice:2"),
                     await orders.PostAsync("/v1/locks/invoice:order:2"),
                     await orders.PostAsync("/v1/locks/Order:2"),
                     await orders.GetAsync("/v1/locks/invoice:1"),
                     await orders.GetAsync("/v1/history/invoice:1"),
                     await orders.DeleteAsync("/v1/locks/invoice:1"),
                     await orders.GetAsync(invoiceLock.Lease), await orders.PutAsync(invoiceLock.Lease), await orders.DeleteAsync(invoiceLock.Lease),
                 })
            response.Status.ShouldBe(HttpStatusCode.Forbidden);
        var listing = await orders.GetAsync("/v1/locks");
        listing.Text.ShouldContain("order:1");
        listing.Text.ShouldNotContain("invoice");
        (await admin.GetAsync(invoiceLock.Lease)).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Startup_fails_in_Production_without_keys_or_AllowAnonymous()
    {
        var rejected = await Should.ThrowAsync<OptionsValidationException>(() => TestService.StartAsync("Production", []));
        rejected.Message.ShouldContain("create-key");
        rejected.Message.ShouldContain("AllowAnonymous");

        await using var anonymousService = await TestService.StartAsync("Production", ["Service:AllowAnonymous=true"]);
        (await anonymousService.Http.PostAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Theory]
    [InlineData("Service:ApiKeys:0:Hash=sha256:12", "Hash must be")]
    [InlineData("Service:ApiKeys:0:Scopes:0=write", "Scopes has 'write'. The valid scopes are lock, read, store, store-read, admin")]
    [InlineData("Service:ApiKeys:0:Name=", "Name is missing")]
    [InlineData("Service:ApiKeysFile=/nowhere/keys.json", "cannot be read")]
    [InlineData("Service:ApiKeys:0:Prefixes=", "Prefixes is an empty list")]
    [InlineData("Service:AllowAnonymous=true", "Remove the keys or AllowAnonymous")]
    [InlineData("Service:MaxWait=01:00:00", "Service:MaxWait must be")]
    [InlineData("Service:MaxWaiting=0", "Service:MaxWaiting must be")]
    [InlineData("Service:RequestsPerSecond=0", "Service:RequestsPerSecond must be")]
    [InlineData("Service:DrainDelay=1.00:00:00", "Service:DrainDelay must be")]
    public async Task Startup_fails_with_an_invalid_service_setting(string setting, string expected)
    {
        var rejected = await Should.ThrowAsync<OptionsValidationException>(
            () => TestService.StartAsync("Production", [.. CreateKeySettings("locker", LockKey, "lock"), setting]));
        rejected.Message.ShouldContain(expected);
    }

    [Fact]
    [Tier.System]
    public async Task Keys_file_is_reloaded_and_an_invalid_file_is_ignored()
    {
        var directory = Directory.CreateTempSubdirectory();
        try
        {
            var file = Path.Combine(directory.FullName, "api-keys.json");
            await File.WriteAllTextAsync(file, CreateKeysJson("one", LockKey));
            await using var service = await TestService.StartAsync("Production", [$"Service:ApiKeysFile={file}"]);
            using var oldKeyClient = service.Http.WithApiKey(LockKey.Key);
            using var newKeyClient = service.Http.WithApiKey(AdminKey.Key);
            (await oldKeyClient.PostAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.Created);
            (await newKeyClient.PostAsync("/v1/locks/b")).Status.ShouldBe(HttpStatusCode.Unauthorized);

            await File.WriteAllTextAsync(file, CreateKeysJson("two", AdminKey));
            await Eventually.BecomesTrueAsync(
                async () => (await newKeyClient.PostAsync("/v1/locks/b")).Status == HttpStatusCode.Created, "the new key is accepted");
            (await oldKeyClient.PostAsync("/v1/locks/c")).Status.ShouldBe(HttpStatusCode.Unauthorized);

            // The hash in this file is invalid, so the previous keys must remain in effect.
            await File.WriteAllTextAsync(file, """{"ApiKeys":[{"Name":"two","Hash":"none","Scopes":["lock"]}]}""");
            await Task.Delay(TimeSpan.FromSeconds(6)); // The service polls the file every 5 seconds.
            (await newKeyClient.PostAsync("/v1/locks/d")).Status.ShouldBe(HttpStatusCode.Created);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static string CreateKeysJson(string name, NewApiKey key) => $$"""{"ApiKeys":[{"Name":"{{name}}","Hash":"{{key.Hash}}","Scopes":["lock"]}]}""";

    private static Task<TestService> StartAsync() => TestService.StartAsync("Production",
    [
        .. CreateKeySettings("locker", LockKey, "lock"),
        .. CreateKeySettings("reader", ReadKey, "read", index: 1),
        .. CreateKeySettings("admin", AdminKey, "admin", index: 2),
        .. CreateKeySettings("orders", OrdersKey, "admin", index: 3),
        "Service:ApiKeys:3:Prefixes:0=order:",
    ]);

    private static string[] CreateKeySettings(string name, NewApiKey key, string scope, int index = 0) =>
        [$"Service:ApiKeys:{index}:Name={name}", $"Service:ApiKeys:{index}:Hash={key.Hash}", $"Service:ApiKeys:{index}:Scopes:0={scope}"];
}

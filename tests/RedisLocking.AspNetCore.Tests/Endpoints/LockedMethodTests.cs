using System.Net;
using Microsoft.AspNetCore.Builder;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Endpoints;

/// <summary>Tests which HTTP methods acquire the lock of an endpoint or a group.</summary>
[Tier.Unit]
public sealed class LockedMethodTests
{
    [Fact]
    public async Task Group_lock_applies_only_to_the_listed_HTTP_methods()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            var account = app.MapGroup("/accounts/{id}").RequireLock(new LockedAttribute("account:{id}") { Methods = ["post", "DELETE"] });
            account.MapGet("", (ILockLeaseAccessor held) => held.Lease is null ? "free" : "locked");
            account.MapPost("", (ILockLeaseAccessor held) => held.Lease is null ? "free" : "locked");
            account.MapDelete("", (ILockLeaseAccessor held) => held.Lease is null ? "free" : "locked");
        });

        (await app.Http.GetStringAsync("accounts/7")).ShouldBe("free");
        (await (await app.Http.PostAsync("accounts/7", content: null)).Content.ReadAsStringAsync()).ShouldBe("locked");
        (await (await app.Http.DeleteAsync("accounts/7")).Content.ReadAsStringAsync()).ShouldBe("locked");
    }

    [Fact]
    public async Task Custom_HTTP_method_can_be_locked_if_the_endpoint_serves_it()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapMethods("/", ["PURGE", "GET"], () => "").RequireLock(new LockedAttribute("cache") { Methods = ["PURGE"] }));
        await using var held = await app.Locks.Mutex("cache").AcquireAsync(TimeSpan.Zero);

        using var read = await app.Http.GetAsync("");
        using var purged = await app.Http.SendAsync(new HttpRequestMessage(new HttpMethod("PURGE"), ""));

        read.StatusCode.ShouldBe(HttpStatusCode.OK);
        purged.StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    [Theory]
    [InlineData("order:{id}", new string[0], "The Methods property of [Locked] is empty")]
    [InlineData("order:{id}", new[] { "PSOT" }, "The Methods property of [Locked] contains 'PSOT', which is not an HTTP method that the endpoint serves")]
    [InlineData("order:{form:x}", new[] { "POST", "HEAD" }, "but a GET request has no form")]
    public async Task Startup_fails_if_the_Methods_setting_is_invalid(string template, string[] methods, string expectedError)
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(
            () => TestApp.StartAsync(app => app.Map("/orders/{id}", () => "").RequireLock(new LockedAttribute(template) { Methods = methods })));

        failure.Message.ShouldContain(expectedError);
    }
}

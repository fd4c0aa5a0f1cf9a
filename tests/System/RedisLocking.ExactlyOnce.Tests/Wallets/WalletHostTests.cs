extern alias wallet;

using System.Net;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests.Wallets;

#pragma warning disable IDE0065 // Outside the namespace, the alias conflicts with the Program class of another sample.
using Program = wallet::Program;
#pragma warning restore IDE0065

/// <summary>Runs integration tests as docs/web/mediatr-wallet.md shows them. They share one database.</summary>
public sealed class WalletHostTests(PostgresServerFixture postgres) : IClassFixture<PostgresServerFixture>
{
    private readonly string _connectionString = $"{postgres.Server.ConnectionString};Database=wallet";

    #region wallet-test
    [Fact]
    public async Task Transfer_returns_409_while_another_caller_holds_the_account()
    {
        await using var locks = new TestLocks();
        using var otherLeader = locks.Hold("outbox");   // The application's leader service never starts.
        await using var app = new WebApplicationFactory<Program>().WithWebHostBuilder(host => host
            .UseSetting("ConnectionStrings:Wallet", _connectionString)
            .ConfigureTestServices(services => services.AddTestLocking(locks)));
        using var client = app.CreateClient().SignIn(tenant: "north", user: "ada");
        client.DefaultRequestHeaders.Add("Idempotency-Key", "first");
        using var otherHolder = locks.Hold("tenant:north:account:1");

        using var response = await client.PostAsJsonAsync("/transfers", new { from = 1, to = 2, amount = 10 });

        Assert.Equal(HttpStatusCode.Conflict, response.StatusCode);
        Assert.NotNull(response.Headers.RetryAfter);
        Assert.Empty(locks.Held);
    }
    #endregion

    [Theory]
    [InlineData(10)]
    [InlineData(20)]
    public async Task Tests_with_separate_locks_can_use_one_idempotency_key_on_one_database(int amount)
    {
        await using var app = new WebApplicationFactory<Program>().WithWebHostBuilder(host => host
            .UseSetting("ConnectionStrings:Wallet", _connectionString)
            .ConfigureTestServices(services => services.AddTestLocking()));
        using var client = app.CreateClient().SignIn(tenant: "south", user: "ada");
        client.DefaultRequestHeaders.Add("Idempotency-Key", "first");

        using var response = await client.PostAsJsonAsync("/transfers", new { from = 1, to = 2, amount });

        response.StatusCode.ShouldBe(HttpStatusCode.OK);
    }
}

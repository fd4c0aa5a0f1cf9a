using System.Net;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Testing.Tests.Snippets;

/// <summary>Contains the application tests that docs/testing.md shows.</summary>
[Tier.Unit]
#region testing-host
public sealed class RegistrationTests : IDisposable
{
    private readonly TestLocks _locks = new();
    private readonly WebApplicationFactory<Program> _app;

    public RegistrationTests() => _app = new WebApplicationFactory<Program>().WithWebHostBuilder(host =>
        host.ConfigureTestServices(services => services.AddTestLocking(_locks)));

    [Fact]
    public async Task Registration_returns_409_while_another_caller_holds_the_lock()
    {
        using var otherHolder = _locks.Hold("register:ada");

        using var response = await _app.CreateClient().PostAsJsonAsync("/users", new { userName = "Ada" });

        Assert.Equal(HttpStatusCode.Conflict, response.StatusCode);
    }

    [Fact]
    public async Task Registration_returns_503_while_Redis_is_unavailable()
    {
        using var outage = _locks.Fail();

        using var response = await _app.CreateClient().PostAsJsonAsync("/users", new { userName = "Ada" });

        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
    }

    public void Dispose()
    {
        _app.Dispose();
        _locks.Dispose();
    }
}
#endregion

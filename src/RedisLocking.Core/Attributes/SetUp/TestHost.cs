using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>Tells whether the services belong to a test. <c>AddTestLocking</c> registers it.</summary>
internal sealed class TestHost
{
    private static readonly Type? TestServer = Type.GetType("Microsoft.AspNetCore.TestHost.TestServer, Microsoft.AspNetCore.TestHost");

    public static bool HasTestLocks(IServiceProvider services) => services.GetService<TestHost>() is not null;

    /// <summary>Whether a test has built the services without a host, so that the calls on the host's builder have not run.</summary>
    public static bool SkipsHost(IServiceProvider services) => HasTestLocks(services) && services.GetService<IHostEnvironment>() is null;

    /// <summary>Whether the host has the test server of ASP.NET Core, which no client outside of its process can reach.</summary>
    /// <remarks>Where that type does not exist, as in production, this does not create the server.</remarks>
    public static bool HasTestServer(IServiceProvider services) =>
        TestServer is not null
        && Type.GetType("Microsoft.AspNetCore.Hosting.Server.IServer, Microsoft.AspNetCore.Hosting.Server.Abstractions") is { } server
        && TestServer.IsInstanceOfType(services.GetService(server));
}

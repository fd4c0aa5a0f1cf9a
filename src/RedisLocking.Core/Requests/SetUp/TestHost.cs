using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RedisLocking.Core.Requests.SetUp;

/// <summary>Detects whether the application runs in a test. <c>AddTestLocking</c> registers this class as a marker service.</summary>
internal sealed class TestHost
{
    private static readonly Type? TestServer = Type.GetType("Microsoft.AspNetCore.TestHost.TestServer, Microsoft.AspNetCore.TestHost");
    private static readonly Type? Server = Type.GetType("Microsoft.AspNetCore.Hosting.Server.IServer, Microsoft.AspNetCore.Hosting.Server.Abstractions");

    public static bool HasTestLocks(IServiceProvider services) => services.GetService<TestHost>() is not null;

    /// <summary>Determines whether a test built the services without a host, so that the calls on the host builder haven't run.</summary>
    public static bool IsTestWithoutHost(IServiceProvider services) => HasTestLocks(services) && services.GetService<IHostEnvironment>() is null;

    /// <summary>Determines whether the host has a real web server or a test server. It's true if the container can't be queried.</summary>
    public static bool MayHaveWebServer(IServiceProvider services) =>
        Server is not null && (services.GetService<IServiceProviderIsService>()?.IsService(Server) ?? true);

    /// <summary>Determines whether the host uses ASP.NET Core's <c>TestServer</c>, which can't be reached from outside the process.</summary>
    /// <remarks>If the <c>TestServer</c> type isn't available, as in production, the server isn't resolved.</remarks>
    public static bool HasTestServer(IServiceProvider services) =>
        TestServer is not null && Server is not null && TestServer.IsInstanceOfType(services.GetService(Server));
}

using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>Tells whether the services belong to a test. <c>AddTestLocking</c> registers it.</summary>
internal sealed class TestHost
{
    public static bool HasTestLocks(IServiceProvider services) => services.GetService<TestHost>() is not null;

    /// <summary>Whether the host has the test server of ASP.NET Core, which no client outside of its process can reach.</summary>
    public static bool HasTestServer(IServiceProvider services) =>
        services.GetService<IHostLifetime>()?.GetType().Namespace is "Microsoft.AspNetCore.TestHost";
}

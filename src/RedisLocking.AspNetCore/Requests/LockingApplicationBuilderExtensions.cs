using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Requests;
using RedisLocking.Core.Attributes.SetUp;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Adds the locks of endpoints to the pipeline.</summary>
public static class LockingApplicationBuilderExtensions
{
    /// <summary>
    /// Takes the locks of endpoints with <see cref="LockedAttribute"/>. Call it after routing, authentication and authorization,
    /// and before the endpoints.
    /// </summary>
    /// <param name="app">The pipeline.</param>
    /// <remarks>
    /// After <c>AddEndpointLocking</c>, it is needed only if later middleware must run under the lock. After <c>AddLocking</c>, a locked
    /// endpoint refuses to run without it.
    /// </remarks>
    /// <exception cref="InvalidOperationException"><c>AddEndpointLocking</c> was not called, or no <see cref="ILockProvider"/> is registered.</exception>
    public static IApplicationBuilder UseLocking(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        var services = app.ApplicationServices;
        if (services.GetService<RequestLocker>() is null)
            throw new InvalidOperationException("UseLocking needs the services that builder.Services.AddEndpointLocking() adds.");
        ProviderCreation.IfReady(services, () => MissingProvider.Require(services));

        return app.Use(next =>
        {
            // When the pipeline is built, all endpoints are mapped and the server is not listening yet.
            if (services.GetService<EndpointDataSource>() is { } endpoints)
                services.GetRequiredService<EndpointCheck>().Start(endpoints);
            return ActivatorUtilities.CreateInstance<LockingMiddleware>(services, next).InvokeAsync;
        });
    }
}

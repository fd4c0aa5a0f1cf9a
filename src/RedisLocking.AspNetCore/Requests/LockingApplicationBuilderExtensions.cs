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
    /// After <c>AddRedisLocks</c>, it is needed only if later middleware must run under the lock. After <c>AddLocking</c>, a locked
    /// endpoint refuses to run without it.
    /// </remarks>
    /// <exception cref="InvalidOperationException"><c>AddRedisLocks</c> was not called, or no <see cref="ILockProvider"/> is registered.</exception>
    public static IApplicationBuilder UseLocking(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        var services = app.ApplicationServices;
        if (services.GetService<RequestLocker>() is null)
            throw new InvalidOperationException("UseLocking cannot find the required services. Call builder.AddRedisLocks().");
        ProviderCreation.IfReady(services, () => MissingProvider.Require(services));

        services.GetRequiredService<EndpointCheck>().IsMiddlewareAdded = true;
        return app.Use(next => ActivatorUtilities.CreateInstance<LockingMiddleware>(services, next).InvokeAsync);
    }
}

using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.Core.Attributes.SetUp;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Adds the middleware for idempotent endpoints to the pipeline.</summary>
public static class IdempotencyApplicationBuilderExtensions
{
    /// <summary>
    /// Answers repeated requests to <see cref="IdempotentAttribute"/> endpoints. Call it after routing, authentication and authorization, and before
    /// <c>UseLocking</c>, so that a repeated request takes no other lock. <c>UseAntiforgery</c> and <c>UseRequestTimeouts</c> also belong after it.
    /// </summary>
    /// <param name="app">The pipeline.</param>
    /// <remarks>
    /// After <c>AddRedisLocks</c>, it is needed only if later middleware must not run for a repeated request. After <c>AddIdempotency</c>,
    /// an idempotent endpoint refuses to run without it.
    /// </remarks>
    /// <exception cref="InvalidOperationException">
    /// <c>AddRedisLocks</c> was not called, or no <see cref="ILockProvider"/> or <see cref="IAnswerStore"/> is registered.
    /// </exception>
    public static IApplicationBuilder UseIdempotency(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        var services = app.ApplicationServices;
        if (services.GetService<IdempotentEndpoints>() is not { } idempotent)
            throw new InvalidOperationException("The services that UseIdempotency requires are not registered. Call builder.AddRedisLocks().");
        ProviderCreation.IfReady(services, () => ThrowIfNoStore(services));

        return app.Use(next =>
        {
            // When the pipeline is built, all endpoints are mapped and the server does not listen yet.
            if (services.GetService<EndpointDataSource>() is { } endpoints)
                idempotent.Check(endpoints.Endpoints);

            // The start must not wait for the application's own Redis client. The first idempotent request does that.
            RequestDelegate? created = null;
            ProviderCreation.IfReady(services, () => created = Create());
            return created ?? (context => context.GetEndpoint() is { } endpoint && idempotent.Find(endpoint) is not null
                ? (created ??= Create())(context) : next(context));

            RequestDelegate Create() => ActivatorUtilities.CreateInstance<IdempotencyMiddleware>(services, next).InvokeAsync;
        });
    }

    private static void ThrowIfNoStore(IServiceProvider services)
    {
        if (services.GetService<ILockProvider>() is null || services.GetService<IAnswerStore>() is null)
        {
            throw new InvalidOperationException(
                $"UseIdempotency requires an {nameof(ILockProvider)} and an {nameof(IAnswerStore)}. "
                + "Call builder.AddRedisLocks(), or builder.Services.AddInMemoryLocking() for a single process.");
        }
    }
}

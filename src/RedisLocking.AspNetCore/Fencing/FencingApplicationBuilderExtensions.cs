using Microsoft.Extensions.DependencyInjection;
using RedisLocking;
using RedisLocking.AspNetCore.Fencing;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Provides extension methods that add fencing token validation to the request pipeline.</summary>
public static class FencingApplicationBuilderExtensions
{
    /// <summary>
    /// Adds middleware that returns 412 if a request's <c>Fencing-Token</c> is lower than that of a previous request for the same
    /// <c>Fencing-Resource</c>. If the resource header is absent, the path identifies the resource. Requests without a token are accepted, except by
    /// endpoints that use <c>RequireFencingToken</c>.
    /// </summary>
    /// <param name="app">The application builder.</param>
    /// <remarks>
    /// <para>
    /// Use this middleware only for calls between trusted services, and add it after authorization, because a client that sends a very large token blocks
    /// all other clients. Tokens are stored in the registered <see cref="IFencingTokenStore"/>. If none is registered, the process stores the tokens of
    /// about 100,000 resources in memory.
    /// </para>
    /// <para>
    /// When the in-memory store is full, it evicts the older half of the resources. For an evicted resource, it accepts only a token that's greater than
    /// all evicted tokens.
    /// </para>
    /// </remarks>
    public static IApplicationBuilder UseFencingTokens(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        var store = app.ApplicationServices.GetService<IFencingTokenStore>() ?? new InMemoryFencingTokenStore();
        return app.Use(next => new FencingTokenMiddleware(next, store).InvokeAsync);
    }
}

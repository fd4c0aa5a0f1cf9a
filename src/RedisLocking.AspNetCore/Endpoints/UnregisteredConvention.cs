using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Guards a <c>Require…</c> call in an application that has registered nothing of RedisLocking, so that no other guard exists.</summary>
internal static class UnregisteredConvention
{
    /// <param name="builder">The endpoint or group.</param>
    /// <param name="name">The name of the attribute.</param>
    /// <param name="effective">Returns the attribute that applies, or null if the endpoint has switched it off.</param>
    public static void Guard(IEndpointConventionBuilder builder, string name, Func<IReadOnlyList<object>, Attribute?> effective) =>
        builder.Add(endpoint =>
        {
            if (IsGuarded(endpoint.ApplicationServices) || endpoint.RequestDelegate is not { } run)
                return;

            // Some kinds of endpoints are built without the application's services, so the first request decides.
            var isAllowed = false;
            endpoint.RequestDelegate = context =>
            {
                if (!isAllowed && !IsGuarded(context.RequestServices) && effective([.. endpoint.Metadata]) is not null)
                    AttributeWithoutReader.Refuse(context.RequestServices, AttributeWithoutReader.OnEndpoint(name, endpoint.DisplayName));
                isAllowed = true;
                return run(context);
            };
        });

    // This service comes with the guards.
    private static bool IsGuarded(IServiceProvider services) => services.GetService<RazorPages>() is not null;
}

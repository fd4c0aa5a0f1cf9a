using System.Runtime.ExceptionServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.AspNetCore.Mvc.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Endpoints;

namespace RedisLocking.AspNetCore.Frameworks;

/// <summary>
/// Protects the actions and pages that <c>UseMvc</c> reaches. They have no endpoints, so each gets a stand-in, which its first resource filter runs.
/// </summary>
/// <remarks>The stand-in does not become the endpoint of the request, because MVC would then ask endpoint routing for its links.</remarks>
internal sealed class ActionsWithoutEndpoints
{
    private static readonly ActionsWithoutEndpoints Mark = new();

    /// <summary>The stand-ins of all actions. There are none with endpoint routing, which forbids <c>UseMvc</c>.</summary>
    public static IEnumerable<Endpoint> Find(IServiceProvider services) =>
        services.GetService<IActionDescriptorCollectionProvider>() is { } actions && !services.GetRequiredService<IOptions<MvcOptions>>().Value.EnableEndpointRouting
            ? actions.ActionDescriptors.Items.Select(static action => new Endpoint(RunActionAsync, new([.. action.EndpointMetadata, action, Mark]), action.DisplayName))
            : [];

    /// <param name="standIn">Its delegate runs our middleware around the one that <see cref="Find"/> has given it.</param>
    /// <param name="prepare">Runs before the application's filters can read the body.</param>
    public static void Attach(Endpoint standIn, Action<HttpContext> prepare) => standIn.AddFilter(new Filter(standIn, prepare), FilterScope.First);

    private static async Task RunActionAsync(HttpContext context)
    {
        // MVC returns an exception as a value. Our middleware must see it, and throws it on unless it answers.
        if (await context.Features.Get<ResourceExecutionDelegate>()!().ConfigureAwait(false) is { ExceptionHandled: false, Exception: { } failure } executed)
        {
            executed.ExceptionHandled = true;
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    private sealed class Filter(Endpoint standIn, Action<HttpContext> prepare) : IAuthorizationFilter, IAsyncResourceFilter, IOrderedFilter
    {
        public int Order => int.MinValue;

        public void OnAuthorization(AuthorizationFilterContext context) => prepare(context.HttpContext);

        public Task OnResourceExecutionAsync(ResourceExecutingContext context, ResourceExecutionDelegate next)
        {
            if (HasRunAsEndpoint(context.HttpContext, context.ActionDescriptor))
                return next();

            context.HttpContext.Features.Set(next);
            return standIn.RequestDelegate!(context.HttpContext);
        }

        // MapControllers works without endpoint routing too. Its conventions decide then, unless UseMvc has overtaken the endpoint.
        private static bool HasRunAsEndpoint(HttpContext context, ActionDescriptor action) =>
            context.GetEndpoint()?.Metadata is { } metadata && metadata.GetMetadata<ActionDescriptor>() == action
            && metadata.GetMetadata<GuardedEndpoint>() == context.Features.Get<GuardedEndpoint>();
    }
}

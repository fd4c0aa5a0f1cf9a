using System.Runtime.ExceptionServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.AspNetCore.Mvc.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Frameworks;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>
/// Protects the actions and pages that <c>UseMvc</c> reaches. They have no endpoints, so each gets a stand-in, which its first resource filter runs.
/// </summary>
/// <remarks>The stand-in does not become the endpoint of the request, because MVC would then ask endpoint routing for its links.</remarks>
internal sealed class ActionsWithoutEndpoints(IServiceProvider services) : IActionDescriptorProvider
{
    // The provider with the least order sees the actions last, and before any request does.
    public int Order => int.MinValue;

    // Endpoint routing forbids UseMvc.
    private bool IsNeeded => !services.GetRequiredService<IOptions<MvcOptions>>().Value.EnableEndpointRouting;

    /// <summary>The stand-ins of all actions, for the checks at the start.</summary>
    public IEnumerable<Endpoint> Find() =>
        services.GetService<IActionDescriptorCollectionProvider>() is { } actions && IsNeeded ? actions.ActionDescriptors.Items.Select(StandIn) : [];

    public void OnProvidersExecuting(ActionDescriptorProviderContext context)
    {
        // It adds no action.
    }

    public void OnProvidersExecuted(ActionDescriptorProviderContext context)
    {
        // UseLocking and UseIdempotency run before UseMvc has chosen an action, so the middleware is always supplied here.
        var middleware = new MissingMiddleware(services, supplies: true);
        foreach (var standIn in IsNeeded ? context.Results.Select(StandIn).Where(EndpointFinisher.NeedsMiddleware).Select(ActionArguments.Show) : [])
            standIn.AddFilter(new Filter(standIn, middleware), FilterScope.First);
    }

    private Endpoint StandIn(ActionDescriptor action) => new(RunActionAsync, new([.. action.EndpointMetadata, action, this]), action.DisplayName);

    private static async Task RunActionAsync(HttpContext context)
    {
        // MVC returns an exception as a value. Our middleware must see it, and throws it on unless it answers.
        if (await context.Features.Get<ResourceExecutionDelegate>()!().ConfigureAwait(false) is { ExceptionHandled: false, Exception: { } failure } executed)
        {
            executed.ExceptionHandled = true;
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    private sealed class Filter(Endpoint standIn, MissingMiddleware middleware) : IAuthorizationFilter, IAsyncResourceFilter, IOrderedFilter
    {
        // Created by the first request, because the start must not wait for the application's own Redis client.
        private RequestDelegate? _guarded;

        public int Order => int.MinValue;

        public void OnAuthorization(AuthorizationFilterContext context) => middleware.KeepForm(standIn, context.HttpContext.Request);

        public Task OnResourceExecutionAsync(ResourceExecutingContext context, ResourceExecutionDelegate next)
        {
            if (HasRunAsEndpoint(context.HttpContext, context.ActionDescriptor))
                return next();

            context.HttpContext.Features.Set(next);
            return (_guarded ??= middleware.Guard(standIn).RequestDelegate!)(context.HttpContext);
        }

        // MapControllers works without endpoint routing too. Its conventions decide then, unless UseMvc has overtaken the endpoint.
        private static bool HasRunAsEndpoint(HttpContext context, ActionDescriptor action) =>
            context.GetEndpoint()?.Metadata is { } metadata && metadata.GetMetadata<ActionDescriptor>() == action
            && metadata.GetMetadata<GuardedEndpoint>() == context.Features.Get<GuardedEndpoint>();
    }
}

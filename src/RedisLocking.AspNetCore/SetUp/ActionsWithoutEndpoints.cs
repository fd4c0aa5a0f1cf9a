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
/// Protects the actions and pages that are routed by <c>UseMvc</c>. They have no endpoints, so each gets a substitute endpoint, which its first
/// resource filter runs.
/// </summary>
/// <remarks>The substitute isn't set as the endpoint of the request, because MVC would then use endpoint routing to generate links.</remarks>
internal sealed class ActionsWithoutEndpoints(IServiceProvider services) : IActionDescriptorProvider
{
    // OnProvidersExecuted is called in descending order, so this provider sees the final actions, before any request does.
    public int Order => int.MinValue;

    // UseMvc can't be used if endpoint routing is enabled.
    private bool IsNeeded => !services.GetRequiredService<IOptions<MvcOptions>>().Value.EnableEndpointRouting;

    /// <summary>Creates the substitute endpoints of all actions for the startup checks.</summary>
    public IEnumerable<Endpoint> CreateEndpoints()
    {
        if (services.GetService<IActionDescriptorCollectionProvider>() is not { } actions || !IsNeeded)
            return [];

        return actions.ActionDescriptors.Items.Select(CreateSubstitute);
    }

    public void OnProvidersExecuting(ActionDescriptorProviderContext context)
    {
        // This provider doesn't add actions.
    }

    public void OnProvidersExecuted(ActionDescriptorProviderContext context)
    {
        if (!IsNeeded)
            return;

        // UseLocking and UseIdempotency run before UseMvc selects an action, so the middleware is always added here.
        var middleware = new EndpointPipeline(services, addsMiddleware: true);
        var substitutes = context.Results
            .Select(CreateSubstitute)
            .Where(EndpointFinisher.NeedsMiddleware);
        foreach (var substitute in substitutes)
        {
            var withArgumentCheck = ActionArgumentsFilter.AddTo(substitute);
            withArgumentCheck.AddFilter(new Filter(withArgumentCheck, middleware), FilterScope.First);
        }
    }

    // This provider is added to the metadata, so that ValueCheck can recognize a substitute.
    private Endpoint CreateSubstitute(ActionDescriptor action) => new(RunActionAsync, new([.. action.EndpointMetadata, action, this]), action.DisplayName);

    private static async Task RunActionAsync(HttpContext context)
    {
        var next = context.Features.Get<ResourceExecutionDelegate>()!;
        var executed = await next().ConfigureAwait(false);

        // MVC returns an exception instead of throwing it. The middleware must see the exception, and rethrows it unless it writes a response.
        if (executed is { ExceptionHandled: false, Exception: { } failure })
        {
            executed.ExceptionHandled = true;
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    private sealed class Filter(Endpoint substitute, EndpointPipeline middleware) : IAuthorizationFilter, IAsyncResourceFilter, IOrderedFilter
    {
        // Created on the first request, because startup must not wait for an application-managed Redis client.
        private RequestDelegate? _guarded;

        public int Order => int.MinValue;

        public void OnAuthorization(AuthorizationFilterContext context) => middleware.BufferIdempotentForm(substitute, context.HttpContext.Request);

        public Task OnResourceExecutionAsync(ResourceExecutingContext context, ResourceExecutionDelegate next)
        {
            if (HasRunAsEndpoint(context.HttpContext, context.ActionDescriptor))
                return next();

            context.HttpContext.Features.Set(next);
            _guarded ??= middleware.Guard(substitute).RequestDelegate!;
            return _guarded(context.HttpContext);
        }

        // MapControllers also works if endpoint routing is disabled. The mapped endpoint and its conventions then apply, unless UseMvc handles the
        // request before that endpoint runs.
        private static bool HasRunAsEndpoint(HttpContext context, ActionDescriptor action)
        {
            if (context.GetEndpoint()?.Metadata is not { } metadata || metadata.GetMetadata<ActionDescriptor>() != action)
                return false;

            // A guarded endpoint sets its marker as a feature when it runs. For an endpoint without a guard, both are null.
            return metadata.GetMetadata<GuardedEndpoint>() == context.Features.Get<GuardedEndpoint>();
        }
    }
}

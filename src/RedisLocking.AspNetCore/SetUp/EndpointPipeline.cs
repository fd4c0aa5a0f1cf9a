using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Requests;
using RedisLocking.AspNetCore.Transactions;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Requests.Policies;
using RedisLocking.Core.Requests.SetUp;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>Wraps an endpoint so that it never runs without the middleware that its attributes require.</summary>
/// <param name="services">The application's services.</param>
/// <param name="addsMiddleware">
/// True if middleware that hasn't run yet is run directly around the endpoint, as with <c>AddEndpointLocking</c>. If false, such a request fails.
/// </param>
internal sealed class EndpointPipeline(IServiceProvider services, bool addsMiddleware)
{
    private const string UseLockingRemedy =
        "Call app.UseLocking() after app.UseRouting(), app.UseAuthentication() and app.UseAuthorization(), if you call them, "
        + "and before the endpoints run (app.UseEndpoints()).";

    private const string UseIdempotencyRemedy =
        "Call app.UseIdempotency() after app.UseRouting(), app.UseAuthentication() and app.UseAuthorization(), if you call them, "
        + "and before app.UseLocking() and the endpoints.";

    private readonly OnceFlag _consumedFormWarning = new();

    public bool AddsMiddleware => addsMiddleware;

    /// <summary>Returns a copy of the endpoint that runs it only inside its middleware.</summary>
    public Endpoint Guard(Endpoint endpoint)
    {
        var marker = new GuardedEndpoint();
        var marked = endpoint.With(run: null, marker);
        var run = Wrap(marked, marked.RequestDelegate!);
        if (marked.Metadata.GetMetadata<ActionDescriptor>() is null)
            return marked.With(run);

        return marked.With(context =>
        {
            context.Features.Set(marker); // Prevents the filter in ActionsWithoutEndpoints from guarding the same action again.
            return run(context);
        });
    }

    /// <summary>
    /// Buffers the form of an idempotent request. Antiforgery reads the form before the idempotency middleware, which must read it again to compare
    /// it with a duplicate request.
    /// </summary>
    public void BufferIdempotentForm(Endpoint endpoint, HttpRequest request)
    {
        if (endpoint.Metadata.GetMetadata<IdempotentAttribute>() is null || !FormBody.IsForm(request))
            return;
        if (services.GetService<IdempotentEndpoints>()?.Find(endpoint) is not { } idempotent)
            return;

        var mayHaveKey = idempotent.KeyTemplate is not null || request.Headers.ContainsKey(KeyHeader.Name);
        if (!mayHaveKey)
            return;

        // If the form was read before routing, the buffer stays empty and all forms look identical. Without a buffer, the middleware rejects the request.
        // Where the middleware is added automatically, applications depend on such requests being served, so this is only logged.
        if (IdempotentRequest.IsFormConsumed(request.HttpContext))
        {
            if (!addsMiddleware)
                return;
            if (_consumedFormWarning.TrySet())
                services.GetService<ILogger<IdempotentEndpoints>>()?.FormReadBeforeRouting(idempotent.Tags.Route);
        }

        BufferedUploadFeature.AttachIfUnbuffered(request);
        request.EnableBuffering();
    }

    /// <summary>Finds the attributes of the endpoint whose required services aren't registered.</summary>
    public IEnumerable<UnenforcedAttributeUsage> FindUnregistered(Endpoint endpoint)
    {
        if (EffectiveLock.Find(endpoint.Metadata) is not null && services.GetService<RequestLocker>() is null)
            yield return UnenforcedAttributeUsage.ForEndpoint(UnenforcedAttributeUsage.Locked, endpoint);
        if (IdempotentEndpoints.FindEffectiveAttribute(endpoint.Metadata) is not null && services.GetService<CallerResolver>() is null)
            yield return UnenforcedAttributeUsage.ForEndpoint(UnenforcedAttributeUsage.Idempotent, endpoint);
        if (FencedEndpoints.IsFenced(endpoint) && services.GetService<RequestLocker>() is null)
            yield return UnenforcedAttributeUsage.ForEndpoint(UnenforcedAttributeUsage.Fenced, endpoint);
    }

    // Idempotency runs outside the lock, so that a replayed request doesn't acquire it. The transaction runs inside both.
    private RequestDelegate Wrap(Endpoint endpoint, RequestDelegate run)
    {
        var error = FindUnregistered(endpoint)
            .Select(attribute => attribute.GetErrorOrWarn(services))
            .OfType<string>()
            .FirstOrDefault();
        if (error is not null)
            return _ => throw new InvalidOperationException(error);

        if (FencedEndpoints.IsFenced(endpoint))
            run = services.GetRequiredService<FencedEndpoints>().Wrap(endpoint, run);

        // The resolver is null unless the endpoint is idempotent and the idempotency services are registered.
        var callerResolver = IdempotentEndpoints.FindEffectiveAttribute(endpoint.Metadata) is null ? null : services.GetService<CallerResolver>();
        if (callerResolver is not null)
            run = HandlerStartFilter.Wrap(endpoint, PartialResponseGuard.Wrap(run));
        if (EffectiveLock.Find(endpoint.Metadata) is { } locked && services.GetService<RequestLocker>() is not null)
            run = WrapInLock(endpoint, locked, run);
        return callerResolver is null ? run : WrapInIdempotency(endpoint, callerResolver, run);
    }

    private RequestDelegate WrapInLock(Endpoint endpoint, LockedAttribute locked, RequestDelegate run)
    {
        var runIfSkipped = CreateFailingDelegate(endpoint, $"[Locked], but the locking middleware did not run for it. {UseLockingRemedy}");
        if (addsMiddleware)
        {
            var middleware = ActivatorUtilities.CreateInstance<LockingMiddleware>(services, run);
            runIfSkipped = context => middleware.RunAsync(context, endpoint);
        }

        return context => LockingMiddleware.HasRunFor(locked, context) ? run(context) : runIfSkipped(context);
    }

    private RequestDelegate WrapInIdempotency(Endpoint endpoint, CallerResolver callerResolver, RequestDelegate run)
    {
        // If the caller differs from the one that the middleware resolved, the middleware probably ran before authentication.
        var failIfCallerChanged = CreateFailingDelegate(
            endpoint, $"[Idempotent], but the caller was not known yet when its middleware ran. {UseIdempotencyRemedy}");
        var runIfSkipped = CreateFailingDelegate(endpoint, $"[Idempotent], but its middleware did not run. {UseIdempotencyRemedy}");
        if (addsMiddleware)
        {
            var middleware = ActivatorUtilities.CreateInstance<IdempotencyMiddleware>(services, run);
            middleware.IsInnermost = true;
            runIfSkipped = context => middleware.RunAsync(context, endpoint);
        }

        return context => context.Features.Get<IdempotencyFeature>() switch
        {
            null => runIfSkipped(context),
            { Caller: { } caller } when caller != callerResolver.Resolve(context) => failIfCallerChanged(context),
            _ => run(context),
        };
    }

    private static RequestDelegate CreateFailingDelegate(Endpoint endpoint, string problem) =>
        _ => throw new InvalidOperationException($"The endpoint '{endpoint.DisplayName}' is {problem}");
}

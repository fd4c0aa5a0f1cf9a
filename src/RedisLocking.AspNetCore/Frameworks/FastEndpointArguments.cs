using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Requests;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Frameworks;

/// <summary>
/// Acts as the first and the last FastEndpoints pre-processor. Both check the bound request, because the application's pre-processors can change it.
/// The last one also records that the handler of an idempotent request starts.
/// </summary>
[SuppressMessage("Performance", "CA1852", Justification = "The proxy derives from it.")]
internal class FastEndpointArguments : DispatchProxy
{
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)]
    private static readonly Type? PreProcessor = Type.GetType("FastEndpoints.IGlobalPreProcessor, FastEndpoints");

    private bool _isLast;

    /// <summary>Adds the pre-processors. Returns the endpoint unchanged under Native AOT, or if this version of FastEndpoints isn't supported.</summary>
    public static Endpoint Show(Endpoint endpoint, FastEndpoint fast)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported || PreProcessor is null)
            return endpoint;
        if (fast.PreProcessors is not { } processors || endpoint.RequestDelegate is not { } run)
            return endpoint;

        if (!processors.OfType<FastEndpointArguments>().Any())
        {
            processors.Insert(0, Create(PreProcessor, typeof(FastEndpointArguments)));
            var last = (FastEndpointArguments)Create(PreProcessor, typeof(FastEndpointArguments));
            last._isLast = true;
            processors.Add(last);
        }

        var stopsAtFailures = fast.StopsAtFailures;
        var isLockOfRequest = endpoint.Metadata.GetMetadata<LockOfRequest>() is not null;
        return endpoint.With(context => RunAsync(context, run, new Progress(stopsAtFailures, isLockOfRequest)), new ShowsArguments());
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var context = (HttpContext)FastEndpoint.Get(args![0], "HttpContext")!;
        var request = FastEndpoint.Get(args[0], "Request");
        if (context.Features.Get<Progress>() is not { } progress)
            return Task.CompletedTask;

        // FastEndpoints also calls the pre-processors for a request that it's about to reject.
        if (!_isLast)
        {
            var hasFailures = FastEndpoint.Get(args[0], "ValidationFailures") is ICollection { Count: > 0 };
            progress.IsInvalid = hasFailures && (request is null || progress.StopsAtFailures);
        }

        var isAnswered = _isLast ? progress.IsInvalid || context.Response.HasStarted : progress is { IsInvalid: true, IsLockOfRequest: true };
        return isAnswered ? Task.CompletedTask : CheckAsync(context, progress, request);
    }

    // Only an exception prevents later pre-processors from running. A post-processor can swallow it, so the response is stored separately.
    private static async Task RunAsync(HttpContext context, RequestDelegate run, Progress progress)
    {
        context.Features.Set(progress);
        try
        {
            await run(context).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (progress.Answer is not null)
        {
            // The response is written below.
        }
        finally
        {
            context.Features.Set<Progress>(null);
        }

        if (progress.Answer is { } answer && !context.Response.HasStarted)
            await answer.ExecuteAsync(context).ConfigureAwait(false);
    }

    private async Task CheckAsync(HttpContext context, Progress progress, object? request)
    {
        var rejection = await LockedRequest.CheckAsync(context, new BoundArguments { Owner = request }).ConfigureAwait(false);
        progress.StopIf(rejection);
        if (!_isLast)
            return;

        var canStart = await HandlerStart.BeginAsync(context).ConfigureAwait(false);
        if (!canStart)
            progress.StopIf(Results.Empty);
    }

    private sealed record Progress(bool StopsAtFailures, bool IsLockOfRequest)
    {
        public bool IsInvalid { get; set; }

        public IResult? Answer { get; private set; }

        public void StopIf(IResult? answer)
        {
            Answer = answer;
            if (answer is not null)
                throw new OperationCanceledException("RedisLocking rejected the request before its handler ran.");
        }
    }
}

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
/// Stands for a first and a last pre-processor of FastEndpoints. Both show a locked request its arguments, which the application's pre-processors
/// may change. The last also tells an idempotent request that its handler begins.
/// </summary>
[SuppressMessage("Performance", "CA1852", Justification = "The proxy derives from it.")]
internal class FastEndpointArguments : DispatchProxy
{
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)]
    private static readonly Type? PreProcessor = Type.GetType("FastEndpoints.IGlobalPreProcessor, FastEndpoints");

    private bool _isLast;

    /// <summary>Returns the same endpoint under native AOT, or if this version of FastEndpoints has no place for the pre-processors.</summary>
    public static Endpoint Show(Endpoint endpoint, FastEndpoint fast)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported || PreProcessor is null || (fast.PreProcessors, endpoint.RequestDelegate) is not ({ } processors, { } run))
            return endpoint;

        if (!processors.OfType<FastEndpointArguments>().Any())
        {
            processors.Insert(0, Create(PreProcessor, typeof(FastEndpointArguments)));
            ((FastEndpointArguments)processors[processors.Add(Create(PreProcessor, typeof(FastEndpointArguments)))]!)._isLast = true;
        }

        var (stopsAtFailures, isLockOfRequest) = (fast.StopsAtFailures, endpoint.Metadata.GetMetadata<LockOfRequest>() is not null);
        return endpoint.With(context => RunAsync(context, run, new Progress(stopsAtFailures, isLockOfRequest)), new ShowsArguments());
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var (context, request) = ((HttpContext)FastEndpoint.Get(args![0], "HttpContext")!, FastEndpoint.Get(args[0], "Request"));
        if (context.Features.Get<Progress>() is not { } progress)
            return Task.CompletedTask;

        // FastEndpoints also calls its pre-processors for a request that it is about to refuse.
        if (!_isLast)
            progress.IsInvalid = FastEndpoint.Get(args[0], "ValidationFailures") is ICollection { Count: > 0 } && (request is null || progress.StopsAtFailures);
        var isAnswered = _isLast ? progress.IsInvalid || context.Response.HasStarted : progress is { IsInvalid: true, IsLockOfRequest: true };
        return isAnswered ? Task.CompletedTask : CheckAsync(context, progress, request);
    }

    // Only an exception keeps later pre-processors from running. A post-processor may swallow it, so it does not carry the refusal.
    private static async Task RunAsync(HttpContext context, RequestDelegate run, Progress progress)
    {
        context.Features.Set(progress);
        try
        {
            await run(context).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (progress.Answer is not null)
        {
            // The answer follows.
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
        progress.StopIf(await LockedRequest.CheckAsync(context, new BoundArguments { Owner = request }).ConfigureAwait(false));
        if (_isLast && !await HandlerStart.BeginAsync(context).ConfigureAwait(false))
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
                throw new OperationCanceledException("RedisLocking has refused the request before its handler.");
        }
    }
}

using System.Runtime.CompilerServices;
using MediatR;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.Pipeline;

/// <summary>
/// Observes exceptions between the behaviors that run under a fenced request's lock. After the handler has started, an exception prevents the commit,
/// even if an outer behavior converts it to a result. An exception before that point, such as a validation error, leaves no partial work.
/// </summary>
/// <typeparam name="TRequest">The type of the request.</typeparam>
/// <typeparam name="TResponse">The type of the response.</typeparam>
/// <param name="hasHandlerStarted">A flag that all observers of one request share.</param>
/// <param name="isLast">Whether this observer is the closest to the handler, and therefore sets the flag.</param>
internal sealed class FailureObserver<TRequest, TResponse>(StrongBox<bool> hasHandlerStarted, bool isLast) : IPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    /// <summary>Returns the behaviors of one request, with an observer inserted after each of them.</summary>
    public static List<IPipelineBehavior<TRequest, TResponse>> InsertAfterEach(List<IPipelineBehavior<TRequest, TResponse>> behaviors)
    {
        var hasHandlerStarted = new StrongBox<bool>();
        var pipeline = new List<IPipelineBehavior<TRequest, TResponse>>(behaviors.Count * 2);
        for (var index = 0; index < behaviors.Count; index++)
        {
            pipeline.Add(behaviors[index]);
            pipeline.Add(new FailureObserver<TRequest, TResponse>(hasHandlerStarted, isLast: index == behaviors.Count - 1));
        }

        return pipeline;
    }

    public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        if (isLast)
            hasHandlerStarted.Value = true;

        try
        {
            return await next(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (hasHandlerStarted.Value)
        {
            RunningRequest.CurrentTransaction?.PreventCommit(failure);
            throw;
        }
    }
}

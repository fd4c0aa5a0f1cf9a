using Microsoft.AspNetCore.Diagnostics;
using RedisLocking.Core.Logging;
using RedisLocking.Optimistic;
using RedisLocking.Scripting;
using RedisLocking.Server.Diagnostics;

namespace RedisLocking.Server.Problems;

/// <summary>
/// Converts the exceptions of endpoints to problem details responses. Lock conflicts aren't exceptions, because endpoints return them directly.
/// </summary>
internal sealed class ServiceExceptionHandler(OutageLog outageLog, ILogger<ServiceExceptionHandler> logger) : IExceptionHandler
{
    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        var response = CreateResponse(httpContext, exception);
        if (response is null)
            return false;
        await response.ExecuteAsync(httpContext);
        return true;
    }

    private static bool IsOutOfMemory(Exception exception) =>
        exception.InnerException is StoreFailure failure && failure.Message.Contains("OOM command not allowed", StringComparison.Ordinal);

    private IResult? CreateResponse(HttpContext context, Exception exception)
    {
        switch (exception)
        {
            case ProblemException problem:
                if (problem.Status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable)
                    ServiceProblems.SetRetryAfter(context, ServiceProblems.DefaultRetryAfter);
                return problem.Extension is { } extension
                    ? ServiceProblems.Create(problem.Status, problem.Code, title: null, problem.Message, extension)
                    : ServiceProblems.Create(problem.Status, problem.Code, title: null, problem.Message);

            case LockUnavailableException { IsOtherKind: true } otherKind:
                return ServiceProblems.LockTypeMismatch(otherKind.Message);

            case LockUnavailableException { InnerException: StoreFailure { WouldBeEvicted: true } }:
                outageLog.For(logger, exception).StoreUnavailable(exception.Message);
                return ServiceProblems.UnsafeEvictionPolicy(context);

            case LockUnavailableException or StoreUnavailableException { MayHaveHappened: false }
                when exception.InnerException is StoreFailure failure && ServerErrors.IsRejectedCommand(failure.Message):
                outageLog.For(logger, exception).StoreUnavailable(exception.Message);
                return ServiceProblems.CommandRejected(context);

            case StoreUnavailableException { MayHaveHappened: false } when IsOutOfMemory(exception):
                outageLog.For(logger, exception).StoreOutOfMemory(exception.Message);
                return CreateResponse(context, ProblemException.StoreFull("Redis has reached its maxmemory."));

            case LockUnavailableException when IsOutOfMemory(exception):
                outageLog.For(logger, exception).StoreOutOfMemory(exception.Message);
                return ServiceProblems.OutOfMemory(context);

            case LockUnavailableException unavailable:
                outageLog.For(logger, exception).StoreUnavailable(unavailable.Message);
                return ServiceProblems.Unavailable(context);

            case StoreUnavailableException unavailable:
                outageLog.For(logger, exception).StoreUnavailable(unavailable.Message);
                return ServiceProblems.StoreUnavailable(context, unavailable.MayHaveHappened);

            // The lease was lost before the client received it. The client can retry.
            case LockLostException lost:
                outageLog.For(logger, exception).StoreUnavailable(lost.Message);
                return ServiceProblems.Unavailable(context);

            case BadHttpRequestException badRequest:
                return ServiceProblems.Create(badRequest.StatusCode, ProblemCodes.FromStatus(badRequest.StatusCode), title: null, badRequest.Message);

            // The client has disconnected.
            case OperationCanceledException when context.RequestAborted.IsCancellationRequested:
                return TypedResults.StatusCode(StatusCodes.Status499ClientClosedRequest);

            default:
                return null;
        }
    }
}

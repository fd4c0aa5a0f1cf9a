using Microsoft.AspNetCore.Diagnostics;
using RedisLocking.Optimistic;
using RedisLocking.Scripting;
using RedisLocking.Server.Diagnostics;

namespace RedisLocking.Server.Problems;

/// <summary>
/// Converts the exceptions of endpoints to problem details responses. Lock conflicts aren't exceptions, because endpoints return them directly.
/// </summary>
internal sealed class ServiceExceptionHandler(TimeProvider time, ILogger<ServiceExceptionHandler> logger) : IExceptionHandler
{
    private readonly ThrottledLogger _logger = new(logger, time);

    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        if (Answer(httpContext, exception) is not { } answer)
            return false;
        await answer.ExecuteAsync(httpContext);
        return true;
    }

    private static bool IsOutOfMemory(Exception exception) =>
        exception.InnerException is StoreFailure failure && failure.Message.Contains("OOM command not allowed", StringComparison.Ordinal);

    private IResult? Answer(HttpContext context, Exception exception)
    {
        switch (exception)
        {
            case ProblemException problem:
                if (problem.Status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable)
                    ServiceProblems.SetRetryAfter(context, ServiceProblems.UsualPause);
                return problem.More is { } more
                    ? ServiceProblems.Of(problem.Status, problem.Code, title: null, problem.Message, more)
                    : ServiceProblems.Of(problem.Status, problem.Code, title: null, problem.Message);

            case LockUnavailableException { IsOtherKind: true } otherKind:
                return ServiceProblems.OtherKind(otherKind.Message);

            case LockUnavailableException or StoreUnavailableException { MayHaveHappened: false }
                when exception.InnerException is StoreFailure failure && ServerErrors.IsRefusedCommand(failure.Message):
                _logger.StoreUnavailable(exception.Message);
                return ServiceProblems.CommandRefused(context);

            case StoreUnavailableException { MayHaveHappened: false } when IsOutOfMemory(exception):
                _logger.StoreFull(exception.Message);
                return Answer(context, ProblemException.StoreFull("Redis has reached its maxmemory."));

            case LockUnavailableException when IsOutOfMemory(exception):
                _logger.StoreFull(exception.Message);
                return ServiceProblems.NoRoomForLocks(context);

            case LockUnavailableException unavailable:
                _logger.StoreUnavailable(unavailable.Message);
                return ServiceProblems.Unavailable(context);

            case StoreUnavailableException unavailable:
                _logger.StoreUnavailable(unavailable.Message);
                return ServiceProblems.StoreUnavailable(context, unavailable.MayHaveHappened);

            // The lease was lost before the client received it. The client can retry.
            case LockLostException lost:
                _logger.StoreUnavailable(lost.Message);
                return ServiceProblems.Unavailable(context);

            case BadHttpRequestException bad:
                return ServiceProblems.Of(bad.StatusCode, ProblemCodes.OfStatus(bad.StatusCode), title: null, bad.Message);

            // The client has disconnected.
            case OperationCanceledException when context.RequestAborted.IsCancellationRequested:
                return TypedResults.StatusCode(StatusCodes.Status499ClientClosedRequest);

            default:
                return null;
        }
    }
}

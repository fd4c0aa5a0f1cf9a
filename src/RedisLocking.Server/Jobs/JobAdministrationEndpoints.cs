using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Locks;
using RedisLocking.Server.Names;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Jobs;

/// <summary>Maps the endpoints with which operators list jobs, retry an abandoned occurrence, and request an extra run.</summary>
internal static class JobAdministrationEndpoints
{
    public static void MapJobAdministration(this IEndpointRouteBuilder routes)
    {
        routes.MapGet("/jobs", ListAsync).WithName("listJobs").RequireAuthorization(Scopes.Read)
            .WithMetadata(new QueryNames("prefix", "cursor", "size"), NameHeaderMatcherPolicy.WithoutName)
            .WithSummary("Lists the jobs and their states.")
            .WithDescription("Each page starts with its failed and overdue jobs. A page can be empty even if more follow, so continue until `next` is null.")
            .Produces<JobPageResponse>().ProducesProblems(StatusCodes.Status400BadRequest);
        routes.MapPost("/job-retries/{**name}", RetryAsync).WithName("retryJob").RequireAuthorization(Scopes.Admin)
            .WithSummary("Allows one more attempt for an abandoned occurrence.")
            .WithDescription("An instance that hosts the cron job starts it within about a minute. Any other scheduler must start the occurrence again.")
            .WithMetadata(new ProblemDescription(StatusCodes.Status409Conflict, "`not-retryable`: nothing was changed. `detail` contains the reason."))
            .Accepts<RetryJobBody>("application/json").Produces<JobRetryResponse>(StatusCodes.Status202Accepted)
            .ProducesProblems(
                StatusCodes.Status400BadRequest, StatusCodes.Status409Conflict, StatusCodes.Status413PayloadTooLarge,
                StatusCodes.Status415UnsupportedMediaType);
        routes.MapPost("/job-runs/{**name}", RequestRunAsync).WithName("requestJobRun").RequireAuthorization(Scopes.Admin)
            .WithMetadata(new QueryNames("requestedRunCount"))
            .WithSummary("Requests one extra run of a job that `AddCronJob` hosts.")
            .WithDescription(
                "An instance starts it within about a minute, or after the run that is in progress. The request expires after an hour. "
                + "To make the request safe to retry, pass the job's `requestedRunCount`.")
            .WithMetadata(new ProblemDescription(StatusCodes.Status409Conflict, "`not-runnable`: nothing was changed. `detail` contains the reason."))
            .Produces<JobRunRequestResponse>(StatusCodes.Status202Accepted)
            .ProducesProblems(StatusCodes.Status400BadRequest, StatusCodes.Status409Conflict);
    }

    private static Task<IResult> ListAsync(
        HttpContext context, ILockAdministration administration, LockCursorProtector cursors, string? prefix = null, string? cursor = null, int size = 100) =>
        PagedListing.RespondAsync(size, async () =>
        {
            var storeCursor = cursors.Unprotect(cursor, context.User);
            var page = await administration.ListJobsAsync(prefix ?? "", storeCursor, size, context.RequestAborted);
            var visible = page.Jobs.Where(job => context.User.CanAccess(job.Name.Value)).Select(JobSummary.From);
            var ordered = visible.OrderBy(job => JobStates.GetRank(job.State, job.Overdue is true));
            return new JobPageResponse([.. ordered], cursors.Protect(page.Next, context.User));
        });

    private static async Task<IResult> RetryAsync(HttpContext context, RequestedLock requested, ILockAdministration administration, ILoggerFactory loggers)
    {
        if (!context.User.CanAccess(requested.Name.Value))
            return ServiceProblems.NameNotAllowed();

        const string expectedBody = $"a JSON object with occurrence, {OccurrenceBody.ExpectedFormat}, and attempts, an integer";
        var body = await JsonRequestBody.ReadRequiredAsync(context, JobsJson.Default.RetryJobBody, expectedBody);
        var occurrence = body.ReadOccurrence();
        JobRetryOutcome outcome;
        try
        {
            // Wait for the outcome even if the client disconnects, so that the retry is logged.
            outcome = await administration.RetryJobAsync(requested.Name, occurrence, body.Attempts, CancellationToken.None);
        }
        catch (ArgumentOutOfRangeException exception)
        {
            throw ProblemException.BadRequest(exception);
        }

        if (JobRetries.FindRejectionReason(outcome) is { } reason)
            return ServiceProblems.Create(StatusCodes.Status409Conflict, ProblemCodes.NotRetryable, "The occurrence cannot be retried", reason);

        var response = new JobRetryResponse(requested.Name.Value, occurrence, body.Attempts + 1);
        var logger = loggers.CreateLogger(typeof(JobAdministrationEndpoints));
        logger.JobRetryRequested(context.User.Identity?.Name ?? "", requested.Name, occurrence, response.Attempt);
        return TypedResults.Accepted(uri: (string?)null, response);
    }

    private static async Task<IResult> RequestRunAsync(
        HttpContext context, RequestedLock requested, ILockAdministration administration, ILoggerFactory loggers, int? requestedRunCount = null)
    {
        if (!context.User.CanAccess(requested.Name.Value))
            return ServiceProblems.NameNotAllowed();
        if (requestedRunCount < 0)
            throw ProblemException.BadRequest("requestedRunCount must be 0 or more.");

        // Wait for the outcome even if the client disconnects, so that the request is logged.
        var outcome = await administration.RequestJobRunAsync(requested.Name, requestedRunCount, CancellationToken.None);
        if (JobRunRequests.FindRejectionReason(outcome) is { } reason)
            return ServiceProblems.Create(StatusCodes.Status409Conflict, ProblemCodes.NotRunnable, "The run cannot be requested", reason);

        var logger = loggers.CreateLogger(typeof(JobAdministrationEndpoints));
        logger.JobRunRequested(context.User.Identity?.Name ?? "", requested.Name);
        return TypedResults.Accepted(uri: (string?)null, new JobRunRequestResponse(requested.Name.Value));
    }
}
